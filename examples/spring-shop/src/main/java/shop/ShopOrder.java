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
  @Version int version; // an outdated copy must not be merged
}
