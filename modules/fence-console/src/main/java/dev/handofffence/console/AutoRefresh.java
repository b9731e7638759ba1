package dev.handofffence.console;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Base64;

/**
 * Reloads the overview every 30 seconds, unless the user is filling in a field. This is the
 * console's only script, because a {@code Refresh} header cannot wait.
 */
final class AutoRefresh {

  private static final String CODE =
      "setInterval(() => document.querySelector('input:focus, select:focus, .find :valid[name=q]')"
          + " || location.reload(), 30000)";

  static final Html SCRIPT = new Html("<script>" + CODE + "</script>");

  /** The entry of a content security policy that allows exactly this script. */
  static final String SOURCE = "'sha256-" + digest() + "'";

  private AutoRefresh() {}

  private static String digest() {
    try {
      byte[] code = CODE.getBytes(StandardCharsets.UTF_8);
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("SHA-256").digest(code));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("The JVM does not support SHA-256", e);
    }
  }
}
