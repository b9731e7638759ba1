package dev.handofffence.internal.worker;

import dev.handofffence.Limit;
import dev.handofffence.Provider;
import dev.handofffence.ProviderSafety;
import dev.handofffence.internal.dispatch.ContractRow;
import dev.handofffence.internal.validation.Arguments;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A worker's registrations by contract name and version. Immutable. */
final class Registrations {

  private final Map<Key, Registration<?, ?>> byKey;
  private final List<Key> reconciled;
  private final Map<String, Provider> providers = new HashMap<>();

  Registrations(Collection<Registration<?, ?>> registered, Collection<Provider> changes) {
    Map<Key, Registration<?, ?>> contracts = new HashMap<>();
    for (Registration<?, ?> contract : registered) {
      contract
          .definition()
          .provider()
          .ifPresent(provider -> addProvider(contract.definition().name(), provider));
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
    changes.forEach(this::mergeProvider);
  }

  private void mergeProvider(Provider provider) {
    List<String> members =
        names().stream().filter(name -> providerName(name).equals(provider.name())).toList();
    if (members.isEmpty()) {
      throw Arguments.invalid(
          "no registered contract uses provider %s; use one of %s"
              .formatted(
                  provider.name(),
                  names().stream().map(this::providerName).distinct().sorted().toList()));
    }
    Provider merged =
        members.stream()
            .filter(providers::containsKey)
            .map(providers::get)
            .findAny()
            .map(declared -> merge(declared, provider))
            .orElse(provider);
    members.forEach(contract -> providers.put(contract, merged));
  }

  private static Provider merge(Provider declared, Provider changes) {
    Provider merged =
        declared
            .limit(merge(declared.limit(), changes.limit()))
            .limitPerScope(merge(declared.limitPerScope(), changes.limitPerScope()));
    if (changes.failureThreshold() > 0) {
      merged = merged.circuitBreaker(changes.failureThreshold(), changes.cooldown());
    }
    return changes.hasAccountPerScope() ? merged.accountPerScope() : merged;
  }

  private static Limit merge(Limit declared, Limit changes) {
    int concurrency = (changes.maxConcurrency() > 0 ? changes : declared).maxConcurrency();
    Limit rate = changes.maxPerPeriod() > 0 ? changes : declared;
    Limit merged = concurrency > 0 ? Limit.concurrency(concurrency) : Limit.none();
    return rate.maxPerPeriod() > 0 ? merged.andRate(rate.maxPerPeriod(), rate.period()) : merged;
  }

  private String providerName(String contract) {
    Provider declared = providers.get(contract);
    return declared == null ? contract : declared.name();
  }

  private void addProvider(String contract, Provider provider) {
    providers.forEach(
        (other, declared) -> {
          if (declared.name().equals(provider.name()) && !declared.equals(provider)) {
            throw Arguments.invalid(
                "contracts %s and %s declare provider %s with different settings; share one Provider constant"
                    .formatted(other, contract, provider));
          }
        });
    providers.put(contract, provider);
  }

  /** Returns the declared providers by contract name. */
  Map<String, Provider> providers() {
    return providers;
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

  long completionHandlers() {
    return byKey.values().stream()
        .filter(each -> each.completionHandler() != null)
        .distinct()
        .count();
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
