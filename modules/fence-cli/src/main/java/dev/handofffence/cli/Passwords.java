package dev.handofffence.cli;

import java.security.SecureRandom;
import java.util.Base64;

/** Generates random, URL-safe secrets. */
final class Passwords {

  private static final SecureRandom RANDOM = new SecureRandom();
  private static final int RANDOM_BYTES = 18;

  private Passwords() {}

  static String next() {
    byte[] random = new byte[RANDOM_BYTES];
    RANDOM.nextBytes(random);
    return Base64.getUrlEncoder().encodeToString(random);
  }
}
