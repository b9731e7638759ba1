package dev.handofffence.postgres;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * Reserves TCP ports for servers that bind them later, or again after a restart. An ephemeral port
 * would not do, because the operating system can give it to another socket in the meantime.
 */
public final class Ports {

  /** The range lies below the ephemeral ports of Linux, macOS and Windows. */
  private static final int FIRST = 20_000;

  private static final int LAST = 29_999;

  /**
   * A TCP port is reserved by binding the UDP port with the same number until this JVM exits. Other
   * JVMs that use this class cannot bind it too, and so skip that port.
   */
  private static final List<DatagramSocket> RESERVATIONS = new ArrayList<>();

  private Ports() {}

  /** Returns a port on the loopback address that is free and reserved for this JVM. */
  public static synchronized int reserve() {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    for (int port = FIRST; port <= LAST; port++) {
      try {
        RESERVATIONS.add(new DatagramSocket(port, loopback));
        new ServerSocket(port, 1, loopback).close();
        return port;
      } catch (BindException e) {
        // The port is reserved or in use.
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    throw new IllegalStateException(
        "No port is free; this JVM has reserved " + RESERVATIONS.size());
  }
}
