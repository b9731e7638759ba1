package shop;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;

/** A customer, who can revoke the authorization for charges at any time. */
@Entity
class Customer {
  @Id int id;
  String stripeId = "";
  String email = "";
  boolean mayCharge;
}
