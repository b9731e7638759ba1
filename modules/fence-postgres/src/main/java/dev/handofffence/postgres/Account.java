package dev.handofffence.postgres;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The operating system user that runs PostgreSQL. That is the current user, unless it is root,
 * which PostgreSQL refuses. Root switches to {@code nobody}.
 *
 * @param prefix the start of a command line that switches to the user; empty for the current user
 */
record Account(List<String> prefix) {

  private static final String NOBODY = "nobody";

  /** {@code initdb} refuses a user ID without an account, as in {@code docker run --user 1001}. */
  static final String RUN_AS_LISTED_USER = "Run as a user that /etc/passwd lists, such as nobody";

  /**
   * The ways to switch users. None needs a user namespace, which most containers refuse. 65534 is
   * the conventional ID of the group of {@code nobody}.
   */
  static final List<List<String>> SWITCHES =
      List.of(
          List.of("setpriv", "--reuid=" + NOBODY, "--regid=65534", "--clear-groups"),
          List.of("chroot", "--userspec=" + NOBODY + ":65534", "--skip-chdir", "/"),
          List.of("su", "-s", "/bin/sh", "-c", "exec \"$0\" \"$@\"", "--", NOBODY));

  static Account choose() throws IOException {
    return isRoot() ? unprivileged(SWITCHES) : new Account(List.of());
  }

  /**
   * Whether the JVM runs as root. The property {@code user.name} would not do, because user ID 0
   * can have any name.
   */
  static boolean isRoot() throws IOException {
    return Directories.IS_POSIX && Commands.run(new ProcessBuilder("id", "-u")).equals("0");
  }

  /** Returns the account that uses the first switch that works on this machine. */
  static Account unprivileged(List<List<String>> switches) throws IOException {
    StringBuilder failures = new StringBuilder();
    for (List<String> prefix : switches) {
      Account account = new Account(prefix);
      try {
        Commands.run(account.command(List.of("true")));
        return account;
      } catch (IOException e) {
        failures.append(e.getMessage()).append('\n');
      }
    }
    throw new IOException(
        "PostgreSQL does not run as root, and this process cannot switch to the user nobody:\n"
            + failures
            + RUN_AS_LISTED_USER
            + ", or give the container its default capabilities.");
  }

  ProcessBuilder command(List<String> words) {
    return new ProcessBuilder(Stream.concat(prefix.stream(), words.stream()).toList());
  }

  /** Returns {@code java.io.tmpdir}, or {@code /tmp} if only root can enter that directory. */
  Path temporaryDirectory() {
    Path configured = Path.of(System.getProperty("java.io.tmpdir")).toAbsolutePath();
    return prefix.isEmpty()
            || Commands.succeeds(command(List.of("test", "-x", configured.toString())))
        ? configured
        : Path.of("/tmp");
  }

  /** Makes this user the owner of a file or directory that this process has just created. */
  void own(Path file) throws IOException {
    if (!prefix.isEmpty()) {
      var users = file.getFileSystem().getUserPrincipalLookupService();
      Files.setAttribute(
          file, "posix:owner", users.lookupPrincipalByName(NOBODY), LinkOption.NOFOLLOW_LINKS);
    }
  }
}
