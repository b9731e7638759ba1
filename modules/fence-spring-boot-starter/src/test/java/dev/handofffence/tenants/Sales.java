package dev.handofffence.tenants;

import dev.handofffence.Effect;
import dev.handofffence.WorkContract;
import dev.handofffence.WorkQueue;
import dev.handofffence.stripe.StripeAccount;
import jakarta.persistence.EntityManager;
import jakarta.persistence.LockModeType;
import jakarta.persistence.TypedQuery;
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
  private final WorkQueue queue;

  Sales(EntityManager entities, WorkQueue queue) {
    this.entities = entities;
    this.queue = queue;
  }

  @Transactional
  public void checkout(Sale sale, Charge charge) {
    entities.persist(sale);
    queue.scope(CurrentTenant.NAME.get()).enqueue(CHARGE.request(sale.id, charge));
  }

  @PreAuthorize("hasRole('JOBS')")
  public boolean mayCharge(String id) {
    // The query decides, because a lock does not reload an entity.
    return !sales("id = :id and not blocked", id)
        .setLockMode(LockModeType.PESSIMISTIC_READ)
        .getResultList()
        .isEmpty();
  }

  @PreAuthorize("hasRole('JOBS')")
  public void recordPayment(String id, Effect effect) {
    sales("id = :id", id).getSingleResult().paid = effect.name(); // throws for another tenant's ID
  }

  private TypedQuery<Sale> sales(String condition, String id) {
    return entities.createQuery("from Sale where " + condition, Sale.class).setParameter("id", id);
  }
}
