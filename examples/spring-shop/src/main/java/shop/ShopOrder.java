package shop;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import jakarta.persistence.Version;
import java.util.UUID;
import org.hibernate.annotations.DynamicUpdate;
import org.jspecify.annotations.Nullable;

/** An order and the status of its payment. */
@Entity
@DynamicUpdate // an edit of one column must not write back old values of the others
@Table(name = "orders")
class ShopOrder {
  @Id UUID id = UUID.randomUUID();
  int customerId;
  long amountCents;
  boolean canceled;
  boolean deleted;
  String payment = "open";
  @Nullable String reference;
  @Nullable String chargeKey; // null until the charge is replaced
  @Version int version; // an outdated copy must not be merged

  /** Returns the key of the job that {@code payment} is about. */
  String charge() {
    return chargeKey == null ? id.toString() : chargeKey;
  }

  boolean wasPaid() {
    return reference != null || payment.equals("paid");
  }
}
