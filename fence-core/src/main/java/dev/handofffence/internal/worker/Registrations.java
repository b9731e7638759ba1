package dev.handofffence.internal.worker;

import dev.handofffence.ProviderSafety;
import dev.handofffence.internal.dispatch.ContractRow;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The contracts that a runtime can run. Immutable. */
final class Registrations {

  private final Map<Key, Registration<?, ?>> byKey;
  private final List<Key> reconciled;

  /** Keeps the contracts; the caller has made sure that no two have one name and version. */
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

  /** Returns the registered contract of a Work; null when this runtime has none. */
  @Nullable Registration<?, ?> find(ContractRow row) {
    return find(row.name(), row.version());
  }

  /** Returns the contract with this name and version; null when it was not registered. */
  @Nullable Registration<?, ?> find(String name, String version) {
    return byKey.get(new Key(name, version));
  }

  boolean isEmpty() {
    return byKey.isEmpty();
  }

  boolean hasReconcilers() {
    return !reconciled.isEmpty();
  }

  /** Returns the versions with a reconciler, older ones included. */
  List<Key> reconciled() {
    return reconciled;
  }

  /** Only a person decides about Work whose provider safety is manual. */
  private static boolean isReconciled(Registration<?, ?> contract) {
    return contract.reconciler() != null
        && contract.definition().providerSafety() != ProviderSafety.MANUAL_RESOLUTION;
  }

  /** Returns the names and versions, as {@code name/version}, whose ends are told. */
  List<String> told() {
    return byKey.entrySet().stream()
        .filter(entry -> entry.getValue().listener() != null)
        .map(entry -> entry.getKey().name + "/" + entry.getKey().version)
        .toList();
  }

  /** One version of a contract, as it is stored with its Work. */
  record Key(String name, String version) {}
}
