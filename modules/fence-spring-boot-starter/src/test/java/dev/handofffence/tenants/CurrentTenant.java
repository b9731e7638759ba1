package dev.handofffence.tenants;

import org.hibernate.context.spi.CurrentTenantIdentifierResolver;

/** The thread's tenant, and Hibernate's view of it. */
public class CurrentTenant implements CurrentTenantIdentifierResolver<String> {

  public static final String NONE = "(none)"; // not a valid scope, so nothing can be enqueued in it
  public static final ThreadLocal<String> NAME = ThreadLocal.withInitial(() -> NONE);

  @Override
  public String resolveCurrentTenantIdentifier() {
    return NAME.get();
  }

  @Override
  public boolean validateExistingCurrentSessions() {
    return true;
  }
}
