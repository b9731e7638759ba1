package shop;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Version;
import org.hibernate.annotations.DynamicUpdate;

/** A customer, who can revoke the authorization for charges at any time. */
@Entity
@DynamicUpdate // an edit of one column must not write back old values of the others
class Customer {
  @Id int id;
  String stripeId = "";
  String email = "";
  boolean mayCharge;
  @Version int version; // an outdated copy must not be merged
}
