package dev.handofffence.testing;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;

/** Relays server responses, except those that a fault withholds. */
final class WireBackend {

  private final WireConnection connection;
  private final WireRoundTrips roundTrips;
  private final ByteArrayOutputStream withheld = new ByteArrayOutputStream();

  WireBackend(WireConnection connection, WireRoundTrips roundTrips) {
    this.connection = connection;
    this.roundTrips = roundTrips;
  }

  void relay(WireReader server, OutputStream client) throws IOException {
    for (WireMessage message = server.next(); message != null; message = server.next()) {
      message.writeTo(roundTrips.isResponseWithheld() ? withheld : client);
      if (message.type() == WireMessage.BACKEND_KEY_DATA) {
        connection.setBackendPid(message.firstInt());
      }
      if (message.type() == WireMessage.READY_FOR_QUERY) {
        triggerFaults();
        deliver(client);
        roundTrips.responseEnded();
      }
      if (server.isIdle()) {
        client.flush();
      }
    }
    deliver(client); // deliver the server's final error
  }

  private void triggerFaults() throws IOException {
    Optional<WireFault> fault = roundTrips.takeFault();
    while (fault.isPresent()) {
      connection.trigger(fault.get());
      fault = roundTrips.takeFault();
    }
  }

  private void deliver(OutputStream client) throws IOException {
    withheld.writeTo(client);
    withheld.reset();
  }
}
