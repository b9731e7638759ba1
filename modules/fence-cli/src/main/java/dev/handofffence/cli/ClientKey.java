package dev.handofffence.cli;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The key of a client certificate. Of the PEM files that psql reads, the driver reads only
 * unencrypted PKCS #8, and takes it for RSA unless it is told otherwise.
 */
final class ClientKey {

  private static final Pattern PKCS8 = Pattern.compile("-----BEGIN PRIVATE KEY-----([^-]*)");
  private static final Pattern OTHER_FORMAT = Pattern.compile("-----BEGIN \\w+ PRIVATE KEY-----");

  private ClientKey() {}

  /** Whether the file has an elliptic-curve key that the driver can read. */
  static boolean isElliptic(String file) {
    Matcher key = PKCS8.matcher(read(file));
    if (!key.find()) {
      return false;
    }
    try {
      byte[] encoded = Base64.getMimeDecoder().decode(key.group(1));
      KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(encoded));
      return true;
    } catch (GeneralSecurityException | IllegalArgumentException _) {
      return false;
    }
  }

  /** Says how to convert the file, if the driver cannot read its format. */
  static Optional<String> remedy(@Nullable String file) {
    return Optional.ofNullable(file)
        .filter(name -> OTHER_FORMAT.matcher(read(name)).find())
        .map(name ->
            "The JDBC driver cannot read the client key, because it is not unencrypted PKCS #8."
                + " Run openssl pkey -in \"%s\" -out NEW_FILE, and set PGSSLKEY to that file."
                    .formatted(name));
  }

  private static String read(String file) {
    try {
      return Files.readString(Path.of(file), StandardCharsets.ISO_8859_1);
    } catch (IOException _) {
      return ""; // the driver reports this if the server asks for the key
    }
  }
}
