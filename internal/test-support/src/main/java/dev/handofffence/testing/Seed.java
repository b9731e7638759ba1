package dev.handofffence.testing;

import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * The seed of all randomized tests. It is 1 unless the environment variable {@code FENCE_TEST_SEED}
 * is set to another number, as it is in the nightly build. Unlike a system property, the variable
 * also reaches the builds that a rail starts.
 *
 * <p>Annotate a class that uses the seed with {@code @ExtendWith(Seed.class)}, which adds the seed
 * to each of its failures.
 */
public final class Seed implements AfterEachCallback {

  private static final String VARIABLE = "FENCE_TEST_SEED";

  /** Returns the seed, which is the same for all tests of a build. */
  public static long value() {
    String text = System.getenv().getOrDefault(VARIABLE, "1");
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(
          VARIABLE + " must be an integer, but is '" + text + "'", e);
    }
  }

  /** Returns the setting that selects the given seed. */
  public static String setting(long seed) {
    return VARIABLE + "=" + seed;
  }

  @Override
  public void afterEach(ExtensionContext context) {
    context.getExecutionException().ifPresent(Seed::addTo);
  }

  private static void addTo(Throwable failure) {
    AssertionError note = new AssertionError("Repeat this test with " + setting(value()));
    note.setStackTrace(new StackTraceElement[0]);
    failure.addSuppressed(note);
  }
}
