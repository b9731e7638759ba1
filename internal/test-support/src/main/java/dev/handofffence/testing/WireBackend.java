package dev.handofffence.testing;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;

/**
 * Relays messages from the PostgreSQL server to the client on one {@link WireProxy} connection. A
 * test can block a response with a simulated network fault. This class then buffers the response
 * until the test calls {@link WireFault#release()}.
 */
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
      if (connection.takesLateResponse(message)) {
        continue;
      }
      message.writeTo(roundTrips.isResponseWithheld() ? withheld : client);
      if (message.type() == WireMessage.BACKEND_KEY_DATA) {
        connection.setBackendPid(message.firstInt());
      }
      if (message.type() == WireMessage.READY_FOR_QUERY) {
        triggerFaults();
        deliverWithheld(client);
        roundTrips.responseEnded();
      }
      if (server.isIdle()) {
        client.flush();
      }
    }
    // The server has disconnected. The buffer may still hold an error message that explains why.
    deliverWithheld(client);
  }

  private void triggerFaults() throws IOException {
    Optional<WireFault> fault = roundTrips.pollFault();
    while (fault.isPresent()) {
      connection.trigger(fault.get());
      fault = roundTrips.pollFault();
    }
  }

  private void deliverWithheld(OutputStream client) throws IOException {
    withheld.writeTo(client);
    withheld.reset();
  }
}
