package dev.handofffence.cli;

import dev.handofffence.operator.SettlementFormat;
import dev.handofffence.operator.SettlementFormat.Column;
import dev.handofffence.operator.SettlementFormat.Status;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The options that say how to read a provider's export. A mapping file holds the same options. */
final class FormatOptions {

  /** A comment, or an argument whose parts may be in quotes, as in a shell. */
  private static final Pattern TOKEN =
      Pattern.compile("(?<comment>#.*)|(?:\"[^\"\\v]*+\"|'[^'\\v]*+'|[^\\s\uFEFF])++");

  private static final Pattern QUOTED = Pattern.compile("\"([^\"]*)\"|'([^']*)'");

  @Option(
      names = "--column",
      paramLabel = "COLUMN=NAME",
      description =
          "The file's name for reference, provider_key, status, code, amount, opposite_amount, direction, currency or line_id.")
  private List<String> columns = new ArrayList<>();

  @Option(
      names = "--status",
      paramLabel = "VALUE=MEANING",
      description = "Maps a status to applied, pending, rejected, reversed or ignore.")
  private List<String> statuses = new ArrayList<>();

  @Option(
      names = "--all-applied",
      description = "States that a file without a status lists only applied operations.")
  private boolean isAllApplied;

  @Option(
      names = "--trust-statuses",
      description = "States that no unmapped column shows a credit or a partial return.")
  private boolean trustsStatuses;

  @Option(
      names = "--decimal-mark",
      paramLabel = "MARK",
      description = "Compares the amounts, which have a period or a comma as their decimal mark.")
  private @Nullable Character decimalMark;

  @Option(
      names = "--minor-units",
      description = "Compares the amounts, which are whole numbers of minor units, such as cents.")
  private boolean hasMinorUnits;

  @Option(
      names = "--payment-sign",
      paramLabel = "SIGN",
      description =
          "The sign of the jobs' payments in a file with signed amounts: -, +, or C if they are marked CR.")
  private @Nullable Character paymentSign;

  @Option(
      names = "--payment-direction",
      paramLabel = "VALUE",
      description = "The value of the jobs' payments in the direction column, such as D.")
  private @Nullable String paymentDirection;

  @Option(
      names = "--currency",
      paramLabel = "CODE",
      description = "The currency of all amounts, if the file has no column for it.")
  private @Nullable String currency;

  @Option(
      names = "--encoding",
      paramLabel = "CHARSET",
      description = "The encoding of a file without a byte order mark (default: UTF-8).")
  private @Nullable Charset encoding;

  /** Reads a mapping file. Picocli's own argument files would split {@code a="b c"} in two. */
  static FormatOptions load(Path file, StoreCommand command) {
    try {
      List<String> arguments = new ArrayList<>();
      for (Matcher token = TOKEN.matcher(Files.readString(file)); token.find(); ) {
        if (token.group("comment") == null && !token.group().equals("\\")) {
          arguments.add(QUOTED.matcher(token.group()).replaceAll("$1$2"));
        }
      }
      FormatOptions options = new FormatOptions();
      new CommandLine(options).setExpandAtFiles(false).parseArgs(arguments.toArray(String[]::new));
      return options;
    } catch (IOException e) {
      throw command.usageError(
          "Cannot read the mapping %s as UTF-8: %s".formatted(file, e.getClass().getSimpleName()));
    } catch (ParameterException e) {
      throw command.usageError("In the mapping " + file + ": " + e.getMessage());
    }
  }

  SettlementFormat addTo(SettlementFormat earlier, StoreCommand command) {
    SettlementFormat format = earlier;
    for (String pair : columns) {
      int split = pair.indexOf('=');
      String column = split < 0 ? "" : pair.substring(0, split);
      format =
          format.column(
              constant(Column.values(), column, "--column COLUMN=NAME: COLUMN", command),
              pair.substring(split + 1));
    }
    for (String pair : statuses) {
      int split = pair.lastIndexOf('=');
      String meaning = split < 0 ? "" : pair.substring(split + 1);
      Status status =
          constant(Status.values(), meaning, "--status VALUE=MEANING: MEANING", command);
      format = format.status(pair.substring(0, split), status);
    }
    format = isAllApplied ? format.allApplied() : format;
    format = trustsStatuses ? format.trustStatuses() : format;
    format = paymentDirection == null ? format : format.paymentDirection(paymentDirection);
    format = decimalMark == null ? format : format.decimalMark(decimalMark);
    format = hasMinorUnits ? format.minorUnits() : format;
    format = paymentSign == null ? format : format.paymentSign(paymentSign);
    format = currency == null ? format : format.currency(currency);
    return encoding == null ? format : format.encoding(encoding);
  }

  private static <E extends Enum<E>> E constant(
      E[] constants, String name, String subject, StoreCommand command) {
    for (E constant : constants) {
      if (constant.name().equalsIgnoreCase(name.replace('-', '_'))) {
        return constant;
      }
    }
    List<String> names =
        Stream.of(constants).map(each -> each.name().toLowerCase(Locale.ROOT)).toList();
    throw command.usageError(
        "In %s must be one of %s, but was '%s'."
            .formatted(subject, String.join(", ", names), name));
  }
}
