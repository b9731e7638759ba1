package dev.handofffence.tenants;

import dev.handofffence.Work;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.locks.Locks;
import dev.handofffence.stripe.StripeAccount;
import jakarta.persistence.EntityManager;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Takes and books orders. Only the checkout mentions a tenant. */
@Service
public class Sales {

  public record Charge(String customer, String method, long cents) {}

  public static final WorkContract<Charge, String> CHARGE =
      StripeAccount.contract("charge", Charge.class);

  private final EntityManager entities;
  private final Locks locks;
  private final WorkQueue queue;

  Sales(EntityManager entities, WorkQueue queue) {
    this.entities = entities;
    this.locks = new Locks(entities);
    this.queue = queue;
  }

  @Transactional
  public void checkout(Sale sale, Charge charge) {
    sale.customer = charge.customer();
    queue.scope(CurrentTenant.NAME.get()).enqueue(CHARGE.request(sale.id, charge));
    entities.persist(sale);
  }

  @PreAuthorize("hasRole('JOBS')")
  public boolean mayCharge(Work<Charge, String> job) {
    String condition = "id = ?1 and customer = ?2 and not blocked";
    return locks.exists(Sale.class, condition, job.key(), job.payload().customer());
  }

  @PreAuthorize("hasRole('JOBS')")
  public void recordPayment(Work<Charge, String> job) {
    Sale sale = locks.forUpdate(Sale.class, job.key());
    if (!sale.customer.equals(job.payload().customer())) {
      throw new IllegalStateException("This is another customer's sale");
    }
    sale.paid = job.effect().name();
  }
}
