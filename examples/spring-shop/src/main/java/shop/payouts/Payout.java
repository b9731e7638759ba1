package shop.payouts;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import jakarta.persistence.Version;
import org.hibernate.annotations.DynamicUpdate;

/** Money that the shop owes to a bank account, and whether it has been paid. */
@Entity
@DynamicUpdate // an edit of one column must not write back old values of the others
@Table(name = "payouts")
class Payout {
  @Id String id = "";
  String account = "";
  long amountCents;
  boolean canceled;
  String status = "open";
  @Version int version; // an outdated copy must not be merged
}
