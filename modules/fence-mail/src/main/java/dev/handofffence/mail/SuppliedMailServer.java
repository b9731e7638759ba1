package dev.handofffence.mail;

import static java.util.Objects.requireNonNull;

import dev.handofffence.ProviderAdapter;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A {@link MailServer} whose settings are read again for each attempt. */
record SuppliedMailServer(Supplier<MailServer> servers) implements MailServer {

  @Override
  public MailServer login(@Nullable String username, @Nullable String password) {
    return new SuppliedMailServer(() -> current().login(username, password));
  }

  @Override
  public <P> ProviderAdapter<P, Void> message(Composer<P> composer) {
    return new MailAdapter<>(this::current, requireNonNull(composer, "composer"));
  }

  private DefaultMailServer current() {
    MailServer server = requireNonNull(servers.get(), "the supplied MailServer");
    return server instanceof SuppliedMailServer supplied
        ? supplied.current()
        : (DefaultMailServer) server;
  }
}
