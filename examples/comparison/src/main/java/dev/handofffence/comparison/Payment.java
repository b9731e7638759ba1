package dev.handofffence.comparison;

import dev.handofffence.comparison.Scenario.Change;

/** One payment, processed by one strategy under one scenario. */
record Payment(int id, Strategy strategy, Scenario scenario) {

  String key() {
    return "order-" + id;
  }

  String tenant() {
    return scenario.change() == Change.TENANT_DISABLED ? "tenant-" + id : "shop";
  }
}
