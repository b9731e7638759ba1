package dev.handofffence.operator;

import dev.handofffence.Problem;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;

/** The implementation of {@link CommandResult}. */
final class DefaultCommandResult implements CommandResult {

  private final long changed;
  private final Preview preview;
  private final Map<Problem, Long> refused = new EnumMap<>(Problem.class);

  DefaultCommandResult(long changed, Map<Problem, Long> refused, Preview preview) {
    this.preview = preview;
    this.changed = changed;
    this.refused.putAll(refused);
  }

  @Override
  public CommandResult preview(Preview preview) {
    return new DefaultCommandResult(changed, refused, Objects.requireNonNull(preview, "preview"));
  }

  @Override
  public Preview preview() {
    return preview;
  }

  @Override
  public long changed() {
    return changed;
  }

  @Override
  public Map<Problem, Long> refused() {
    return Collections.unmodifiableMap(refused);
  }

  @Override
  public CommandResult plus(CommandResult other) {
    Map<Problem, Long> sum = new EnumMap<>(refused);
    other.refused().forEach((problem, count) -> sum.merge(problem, count, Long::sum));
    return CommandResult.of(changed + other.changed(), sum);
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder(changed + " changed");
    refused.forEach(
        (problem, count) -> text.append(", ").append(count + " refused with " + problem.code()));
    return text.toString();
  }
}
