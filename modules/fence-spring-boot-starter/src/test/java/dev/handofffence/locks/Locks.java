package dev.handofffence.locks;

import static jakarta.persistence.LockModeType.PESSIMISTIC_READ;
import static jakarta.persistence.LockModeType.PESSIMISTIC_WRITE;

import jakarta.persistence.EntityManager;
import jakarta.persistence.TypedQuery;

/**
 * Locks rows with queries that select only an ID. Hibernate can omit or delay the lock of a query
 * that loads an entity.
 */
public record Locks(EntityManager entities) {

  public boolean exists(Class<?> type, String condition, Object... arguments) {
    return !ids(type, condition, arguments)
        .setLockMode(PESSIMISTIC_WRITE)
        .getResultList()
        .isEmpty();
  }

  public boolean existsShared(Class<?> type, String condition, Object... arguments) {
    return !ids(type, condition, arguments).setLockMode(PESSIMISTIC_READ).getResultList().isEmpty();
  }

  public <T> T forUpdate(Class<T> type, Object id) {
    entities.flush(); // the refresh would discard unflushed changes
    ids(type, "id(e) = ?1", id).setLockMode(PESSIMISTIC_WRITE).getSingleResult();
    T entity = entities.find(type, id);
    entities.refresh(entity);
    return entity;
  }

  private TypedQuery<Object> ids(Class<?> type, String condition, Object... arguments) {
    TypedQuery<Object> query =
        entities.createQuery(
            "select id(e) from " + type.getName() + " e where " + condition, Object.class);
    for (int i = 0; i < arguments.length; i++) {
      query.setParameter(i + 1, arguments[i]);
    }
    return query;
  }
}
