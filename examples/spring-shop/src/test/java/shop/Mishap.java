package shop;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.Random;
import java.util.UUID;

/** What goes wrong in an ordinary {@link Month}. The rates are assumptions. */
enum Mishap {
  DECLINED_CARD(0.08),
  FAILED_DEBIT(0.03),
  RETURNED_DEBIT(0.02),
  CANCELED_ORDER(0.05),
  FAILED_REFUND(0.02),
  LOST_REQUEST(0.001),
  LOST_RESPONSE(0.001),
  MISSING_WEBHOOK(0.02),
  LATE_WEBHOOK(0.05),
  REPEATED_WEBHOOK(0.05);

  private final double rate;

  Mishap(double rate) {
    this.rate = rate;
  }

  /**
   * Decides by the subject's name, so that the order in which threads run changes nothing.
   *
   * @param factor multiplies every rate
   */
  record Dice(long seed, int factor) {
    boolean hits(Mishap mishap, String subject) {
      return random(mishap + subject).nextDouble() < mishap.rate * factor;
    }

    Duration days(String subject, int... choices) {
      return Duration.ofDays(choices[random(subject).nextInt(choices.length)]);
    }

    private Random random(String subject) {
      return new Random(
          UUID.nameUUIDFromBytes((seed + subject).getBytes(UTF_8)).getLeastSignificantBits());
    }
  }
}
