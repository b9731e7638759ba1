package dev.handofffence.internal.claim;

/**
 * The jobs of one contract in one scope, whatever their priority, version and retry policy. A
 * worker claims from the backlogs in turn, so that a large one does not starve the others.
 *
 * @param contract the contract's name
 */
public record Backlog(String contract, long scopeKey) {

  /**
   * The scope key of a backlog that stands for a contract's jobs in every scope. Lookups use it for
   * the limits and delays that apply to the contract as a whole.
   */
  public static final long ALL_SCOPES = 0;

  public Backlog inAllScopes() {
    return new Backlog(contract, ALL_SCOPES);
  }
}
