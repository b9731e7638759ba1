package dev.handofffence.cli;

import dev.handofffence.operator.ScopeView;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Commands about tenants. */
@Command(
    name = "tenants",
    description = "Lists tenants, or disables one.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {ScopeCommands.ListTenants.class, ScopeCommands.Disable.class})
final class ScopeCommands {

  private ScopeCommands() {}

  /** All tenants. */
  @Command(name = "list", description = "Lists all tenants by name.")
  static final class ListTenants extends StoreCommand {

    @Override
    public Integer call() {
      Rows rows = Rows.of("tenant", "state", "changed", "by", "reason");
      for (ScopeView tenant : operator().scopes()) {
        rows.add(
            tenant.scope(),
            tenant.state(),
            tenant.changedAt(),
            tenant.changedBy(),
            tenant.changeReason());
      }
      rows.print(out(), asJson);
      return Exit.DONE;
    }
  }

  /** Disables one for good. */
  @Command(
      name = "disable",
      description =
          "Disables a tenant for good: nothing is accepted any more, and its Work is suspended.")
  @SuppressWarnings("NullAway.Init") // picocli sets the fields
  static final class Disable extends StoreCommand {

    @Parameters(paramLabel = "NAME")
    private String tenant;

    @Mixin private AuditOptions why;

    @Override
    public Integer call() {
      long suspended = operator().disableScope(tenant, why.decision());
      if (asJson) {
        Rows.of("suspended").add(suspended).printOne(out(), true);
      } else {
        out().printf("%s is disabled; %,d suspended%n", tenant, suspended);
      }
      return Exit.DONE;
    }
  }
}
