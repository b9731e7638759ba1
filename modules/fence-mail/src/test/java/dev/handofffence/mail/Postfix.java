package dev.handofffence.mail;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A private Postfix on the loopback address. It delivers nothing, so mail stays in its queue. */
final class Postfix {

  private final Path directory;
  private final Map<String, Integer> ports = new HashMap<>();

  /**
   * Starts the server, which needs root.
   *
   * @param root the directory into which Debian's package was unpacked
   * @param listeners the name and the options of each port
   */
  Postfix(Path root, Path directory, Map<String, String> listeners) throws Exception {
    this.directory = directory;
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    var owner =
        directory.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("list");
    for (String name : List.of("data", "queue/incoming", "queue/private", "queue/public")) {
      Files.setOwner(Files.createDirectories(directory.resolve(name)), owner);
    }
    Files.createDirectories(directory.resolve("queue/pid"));
    // Postfix needs a user and a group of its own. Debian has these two and does not use them.
    write(
        "main.cf",
        """
        compatibility_level = 3.6
        queue_directory = %1$s/queue
        data_directory = %1$s/data
        meta_directory = %1$s
        daemon_directory = %2$s/usr/lib/postfix/sbin
        shlib_directory = %2$s/usr/lib/postfix
        import_environment = MAIL_CONFIG LD_LIBRARY_PATH=%2$s/usr/lib/postfix
        mail_owner = list
        setgid_group = irc
        myhostname = mx.shop.test
        mydestination = shop.test
        local_recipient_maps = inline:{postmaster=1}
        alias_maps =
        inet_interfaces = 127.0.0.1
        inet_protocols = ipv4
        mynetworks = 127.0.0.0/8
        smtpd_peername_lookup = no
        in_flow_delay = 0
        message_size_limit = 100000
        """
            .formatted(directory, root));
    StringBuilder services =
        new StringBuilder(
            """
            cleanup unix n - n - 0 cleanup
            rewrite unix - - n - - trivial-rewrite
            proxymap unix - - n - - proxymap
            anvil unix - - n - 1 anvil
            """);
    List<ServerSocket> reserved = new ArrayList<>();
    for (var listener : listeners.entrySet()) {
      ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
      reserved.add(socket);
      ports.put(listener.getKey(), socket.getLocalPort());
      services.append(
          "127.0.0.1:%d inet n - n - - smtpd %s\n"
              .formatted(socket.getLocalPort(), listener.getValue()));
    }
    write("master.cf", services.toString());
    for (ServerSocket socket : reserved) {
      socket.close();
    }
    Path log = directory.resolve("log");
    var master =
        new ProcessBuilder(root + "/usr/lib/postfix/sbin/master", "-c", directory.toString(), "-w")
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    master.environment().put("LD_LIBRARY_PATH", root + "/usr/lib/postfix");
    if (master.start().waitFor() != 0) { // returns once the server listens
      throw new IllegalStateException("Postfix did not start: " + Files.readString(log));
    }
  }

  int port(String listener) {
    return ports.getOrDefault(listener, 0);
  }

  /** Returns the queue file of a message, which has its envelope and its text. */
  String queued(String id) throws IOException {
    return new String(Files.readAllBytes(directory.resolve("queue/incoming").resolve(id)), UTF_8);
  }

  /** Counts the complete messages, which Postfix marks as executable. */
  long messages() throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve("queue/incoming"))) {
      return files.filter(Files::isExecutable).count();
    }
  }

  void stop() throws IOException {
    long pid = Long.parseLong(Files.readString(directory.resolve("queue/pid/master.pid")).strip());
    ProcessHandle.of(pid).ifPresent(ProcessHandle::destroy);
  }

  /** Postfix waits until its configuration has stopped changing. */
  private void write(String name, String text) throws IOException {
    Files.setLastModifiedTime(
        Files.writeString(directory.resolve(name), text), FileTime.fromMillis(0));
  }
}
