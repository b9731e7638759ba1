package dev.handofffence.cli;

import dev.handofffence.FenceException;
import dev.handofffence.operator.SettlementFormat;
import dev.handofffence.operator.SettlementFormat.Column;
import dev.handofffence.operator.SettlementFormat.Status;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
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

  /** A method of {@link SettlementFormat}, as a refusal names it. */
  private static final Pattern SETTING =
      Pattern.compile(
          "\\b(?<name>column|status|ignore|only|allApplied|trustStatuses|continuationRows|unescapedQuotes|decimalMark|minorUnits|paymentSign|paymentDirection|currency|encoding)"
              + "\\(((?<column>[A-Z_]+), )?(\\.\\.)?\\)");

  private static final int MAX_MAPPING_BYTES = 64 * 1024;
  private static final int MAX_MESSAGE_CHARS = 300;

  @Option(
      names = "--column",
      paramLabel = "COLUMN=NAME",
      description =
          "The file's name or number for reference, provider_key, status, code, amount, opposite_amount, direction, currency, original_amount, original_currency or line_id. An empty name leaves it out. provider_key can have several.")
  private List<String> columns = new ArrayList<>();

  @Option(
      names = "--status",
      paramLabel = "VALUE=MEANING",
      description = "Maps a status to applied, pending, rejected, reversed or ignore.")
  private List<String> statuses = new ArrayList<>();

  @Option(
      names = "--ignore",
      paramLabel = "NAME=VALUE",
      description = "Ignores the rows with this value in this column. * stands for any text.")
  private List<String> ignored = new ArrayList<>();

  @Option(
      names = "--only",
      paramLabel = "NAME=VALUE",
      description = "Ignores the rows that have none of the given values in this column.")
  private List<String> selected = new ArrayList<>();

  @Option(
      names = "--all-applied",
      description = "States that a file without a status lists only applied operations.")
  private boolean isAllApplied;

  @Option(
      names = "--trust-statuses",
      description =
          "States that the file has no credits and no partial returns. Never use it for an account statement.")
  private boolean trustsStatuses;

  @Option(
      names = "--continuation-rows",
      description = "States that the text with the key goes on in the rows below a booking.")
  private boolean hasContinuationRows;

  @Option(
      names = "--unescaped-quotes",
      description = "States that the file does not double the quotes within a quoted cell.")
  private boolean hasUnescapedQuotes;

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
      description =
          "The value of the jobs' payments in the direction column, such as D. Repeat it for several.")
  private List<String> paymentDirections = new ArrayList<>();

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
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_MAPPING_BYTES + 1);
      if (bytes.length > MAX_MAPPING_BYTES) {
        throw command.usageError("it has over 64 KB. Is it the report?");
      }
      CharSequence text = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes));
      List<String> arguments = new ArrayList<>();
      for (Matcher token = TOKEN.matcher(text); token.find(); ) {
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
      String message = String.valueOf(e.getMessage());
      throw command.usageError(
          "In the mapping %s: %s"
              .formatted(
                  file, message.substring(0, Math.min(message.length(), MAX_MESSAGE_CHARS))));
    }
  }

  SettlementFormat addTo(SettlementFormat earlier, StoreCommand command) {
    SettlementFormat format = earlier;
    for (String pair : columns) {
      int split = pair.indexOf('=');
      String column = split < 0 ? "" : pair.substring(0, split);
      Column role = constant(Column.values(), column, "--column COLUMN=NAME: COLUMN", command);
      String name = pair.substring(split + 1);
      format = name.isEmpty() ? format.without(role) : format.column(role, name);
    }
    for (String pair : statuses) {
      int split = pair.lastIndexOf('=');
      String meaning = split < 0 ? "" : pair.substring(split + 1);
      Status status =
          constant(Status.values(), meaning, "--status VALUE=MEANING: MEANING", command);
      format = format.status(pair.substring(0, split), status);
    }
    for (String pair : ignored) {
      String[] parts = split(pair, "--ignore", command);
      format = format.ignore(parts[0], parts[1]);
    }
    for (String pair : selected) {
      String[] parts = split(pair, "--only", command);
      format = format.only(parts[0], parts[1]);
    }
    for (String value : paymentDirections) {
      format = format.paymentDirection(value);
    }
    format = isAllApplied ? format.allApplied() : format;
    format = trustsStatuses ? format.trustStatuses() : format;
    format = hasContinuationRows ? format.continuationRows() : format;
    format = hasUnescapedQuotes ? format.unescapedQuotes() : format;
    format = decimalMark == null ? format : format.decimalMark(decimalMark);
    format = hasMinorUnits ? format.minorUnits() : format;
    format = paymentSign == null ? format : format.paymentSign(paymentSign);
    format = currency == null ? format : format.currency(currency);
    return encoding == null ? format : format.encoding(encoding);
  }

  private static String[] split(String pair, String option, StoreCommand command) {
    if (pair.indexOf('=') < 1) {
      throw command.usageError("%s needs NAME=VALUE, but was '%s'.".formatted(option, pair));
    }
    return pair.split("=", 2);
  }

  /** Replaces each setting that a refusal of the library names with its option. */
  static FenceException withOptions(FenceException refusal) {
    String message = String.valueOf(refusal.getMessage());
    String translated = SETTING.matcher(message).replaceAll(FormatOptions::option);
    String code = refusal.problem().code() + " ";
    return translated.equals(message)
        ? refusal
        : new FenceException(refusal.problem(), translated.substring(code.length()), refusal);
  }

  private static String option(MatchResult setting) {
    String column = setting.group("column");
    String name = setting.group("name").replaceAll("[A-Z]", "-$0");
    return "--"
        + name.toLowerCase(Locale.ROOT)
        + (column == null ? "" : " " + column.toLowerCase(Locale.ROOT) + "=NAME");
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
