package dev.handofffence.stripe;

import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Implements {@link StripeAdapters#perScope}. */
final class AccountsPerScope extends DefaultStripeAdapters {

  private final Function<String, @Nullable StripeAccount> accounts;

  AccountsPerScope(Function<String, @Nullable StripeAccount> accounts) {
    this.accounts = accounts;
  }

  @Override
  Optional<DefaultStripeAccount> find(String scope) {
    return Optional.ofNullable((DefaultStripeAccount) accounts.apply(scope));
  }
}
