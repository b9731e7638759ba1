package dev.handofffence.cli;

import picocli.CommandLine.Command;

/** The {@code fence settlement} commands. */
@Command(
    name = "settlement",
    description = "Checks jobs against a provider's settlement report.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = SettlementApplyCommand.class)
final class SettlementCommands {

  private SettlementCommands() {}
}
