package dev.handofffence.spring;

import jakarta.persistence.EntityManager;
import java.util.List;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Accesses the JPA persistence contexts of the current thread. Loaded only if JPA is present. */
final class PersistenceContexts {

  private PersistenceContexts() {}

  /**
   * Detaches all entities. Flushes first, because the transaction manager flushes only its own
   * persistence unit, and clearing another one would discard its changes.
   */
  static void clear() {
    for (Object resource :
        List.copyOf(TransactionSynchronizationManager.getResourceMap().values())) {
      if (resource instanceof EntityManagerHolder holder) {
        EntityManager entities = holder.getEntityManager();
        if (entities.isJoinedToTransaction()) {
          entities.flush();
        }
        entities.clear();
      }
    }
  }
}
