package dev.handofffence.cli;

import dev.handofffence.FenceException;
import dev.handofffence.Problem;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.util.Map;
import java.util.Set;
import org.jooq.exception.DataAccessException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IFactory;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The command {@code fence}. */
@Command(
    name = "fence",
    description =
        "Sets up a store of Handoff Fence, finds what is wrong with it, and decides about Work.",
    synopsisSubcommandLabel = "COMMAND",
    versionProvider = Fence.Version.class,
    subcommands = {
      InitCommand.class,
      DoctorCommand.class,
      MigrateCommand.class,
      StatusCommand.class,
      EpochCommands.class,
      WorkCommands.class,
      StatsCommand.class,
      ScopeCommands.class,
      WorkerCommands.class,
      RetentionCommand.class,
      ConsoleCommand.class,
      CompletionCommand.class
    },
    exitCodeListHeading = "%nReturns:%n",
    exitCodeList = {
      "0:done",
      "1:failed; the message says why",
      "2:wrong options",
      "3:the database cannot be reached, or its schema or epoch not used",
      "4:something was found or refused",
      "5:nothing matches"
    },
    footer = {
      "",
      "Connects as psql does: PGHOST, PGPORT, PGUSER, PGPASSWORD, PGDATABASE, ~/.pgpass."
    })
public final class Fence {

  private static final Set<Problem> UNUSABLE =
      Set.of(
          Problem.STORE_UNAVAILABLE,
          Problem.STORE_MISMATCH,
          Problem.EPOCH_MISMATCH,
          Problem.SCHEMA_MISSING,
          Problem.SCHEMA_TOO_OLD,
          Problem.SCHEMA_TOO_NEW,
          Problem.SCHEMA_INCONSISTENT);

  @Option(
      names = "--help",
      usageHelp = true,
      scope = ScopeType.INHERIT,
      description = "Says what a command does, and its options.")
  @SuppressWarnings("UnusedVariable") // picocli reads it
  private boolean isHelpWanted;

  @Option(names = "--version", versionHelp = true, description = "Says the version.")
  @SuppressWarnings("UnusedVariable") // picocli reads it
  private boolean isVersionWanted;

  private Fence() {}

  /** Runs a command and ends the process. */
  public static void main(String[] arguments) {
    System.setProperty("org.jooq.no-logo", "true");
    System.setProperty("org.jooq.no-tips", "true");
    PrintWriter out = new PrintWriter(System.out, true, Charset.defaultCharset());
    PrintWriter err = new PrintWriter(System.err, true, Charset.defaultCharset());
    System.exit(run(System.getenv(), out, err, arguments));
  }

  /** Runs a command and returns what the shell is told. */
  static int run(
      Map<String, String> environment, PrintWriter out, PrintWriter err, String... arguments) {
    return commandLine(environment)
        .setOut(out)
        .setErr(err)
        .setExecutionExceptionHandler((e, command, parsed) -> explain(e, err))
        .execute(arguments.length == 0 ? new String[] {"--help"} : arguments);
  }

  static CommandLine commandLine(Map<String, String> environment) {
    IFactory factory =
        new IFactory() {
          @Override
          public <K> K create(Class<K> type) throws Exception {
            return type == ConnectionOptions.class
                ? type.cast(new ConnectionOptions(environment))
                : CommandLine.defaultFactory().create(type);
          }
        };
    return new CommandLine(new Fence(), factory).setCaseInsensitiveEnumValuesAllowed(true);
  }

  private static int explain(Exception failure, PrintWriter err) {
    if (failure instanceof FenceException known) {
      err.println(known.getMessage());
      return UNUSABLE.contains(known.problem()) ? Exit.STORE_UNUSABLE : Exit.FAILED;
    } else if (failure instanceof DataAccessException && failure.getCause() != null) {
      err.println(failure.getMessage());
      err.println(failure.getCause().getMessage());
    } else {
      err.println(failure.getMessage() == null ? failure.toString() : failure.getMessage());
    }
    return Exit.FAILED;
  }

  /** Tells the version of the jar. */
  static final class Version implements IVersionProvider {
    @Override
    public String[] getVersion() {
      String version = Fence.class.getPackage().getImplementationVersion();
      return new String[] {version == null ? "not packed" : version};
    }
  }
}
