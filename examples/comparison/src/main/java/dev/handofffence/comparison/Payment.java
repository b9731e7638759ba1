package dev.handofffence.comparison;

import dev.handofffence.comparison.Scenario.Change;

/**
 * One payment in the comparison.
 *
 * @param id the primary key of the payment
 * @param library the library that processes the payment
 * @param style how the job is written
 * @param scenario the fault to inject
 */
public record Payment(int id, Class<? extends Library> library, Style style, Scenario scenario) {

  public String key() {
    return "order-" + id;
  }

  Strategy strategy() {
    return new Strategy(library, style);
  }

  /**
   * Returns the tenant. If the scenario disables the tenant, the payment gets a tenant of its own,
   * so that other payments are not affected.
   */
  String tenant() {
    return scenario.change() == Change.TENANT_DISABLED ? "tenant-" + id : "shop";
  }
}
