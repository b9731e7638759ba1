package dev.handofffence.internal.worker;

import dev.handofffence.ProviderSafety;
import dev.handofffence.internal.dispatch.ContractRow;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A worker's registrations by contract name and version. Immutable. */
final class Registrations {

  private final Map<Key, Registration<?, ?>> byKey;
  private final List<Key> reconciled;

  Registrations(Collection<Registration<?, ?>> registered) {
    Map<Key, Registration<?, ?>> contracts = new HashMap<>();
    for (Registration<?, ?> contract : registered) {
      for (int version : contract.definition().versions()) {
        contracts.put(new Key(contract.definition().name(), String.valueOf(version)), contract);
      }
    }
    this.byKey = Map.copyOf(contracts);
    this.reconciled =
        byKey.entrySet().stream()
            .filter(entry -> isReconciled(entry.getValue()))
            .map(Map.Entry::getKey)
            .toList();
  }

  @Nullable Registration<?, ?> find(ContractRow row) {
    return find(row.name(), row.version());
  }

  @Nullable Registration<?, ?> find(String name, String version) {
    return byKey.get(new Key(name, version));
  }

  List<String> names() {
    return byKey.keySet().stream().map(Key::name).distinct().toList();
  }

  boolean hasReconcilers() {
    return !reconciled.isEmpty();
  }

  /** Returns all contract versions that have a reconciler. */
  List<Key> reconciled() {
    return reconciled;
  }

  /** Only an operator can resolve a job with {@code MANUAL_RESOLUTION}. */
  private static boolean isReconciled(Registration<?, ?> contract) {
    return contract.reconciler() != null
        && contract.definition().providerSafety() != ProviderSafety.MANUAL_RESOLUTION;
  }

  /** Returns the contracts that have a completion handler, as {@code name/version}. */
  List<String> withCompletionHandler() {
    return byKey.entrySet().stream()
        .filter(entry -> entry.getValue().completionHandler() != null)
        .map(entry -> entry.getKey().name + "/" + entry.getKey().version)
        .toList();
  }

  record Key(String name, String version) {}
}
