package dev.handofffence.comparison;

import dev.handofffence.comparison.Scenario.Change;

/**
 * One payment in the comparison.
 *
 * @param strategy the implementation that processes the payment
 * @param scenario the fault to inject
 */
record Payment(int id, Strategy strategy, Scenario scenario) {

  String key() {
    return "order-" + id;
  }

  /**
   * Returns the tenant. If the scenario disables the tenant, the payment gets a tenant of its own,
   * so that other payments are not affected.
   */
  String tenant() {
    return scenario.change() == Change.TENANT_DISABLED ? "tenant-" + id : "shop";
  }
}
