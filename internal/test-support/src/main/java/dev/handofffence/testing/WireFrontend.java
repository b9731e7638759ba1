package dev.handofffence.testing;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;

/**
 * Relays messages from the client to the PostgreSQL server on one {@link WireProxy} connection. It
 * also counts the messages and triggers the simulated network faults ({@link WireFault}) that a
 * test has registered for particular SQL statements.
 */
final class WireFrontend {

  private final WireConnection connection;
  private final WireFaults faults;
  private final WireCounters counters;
  private final WireRoundTrips roundTrips;
  private final WireStatements statements = new WireStatements();

  WireFrontend(
      WireConnection connection,
      WireFaults faults,
      WireCounters counters,
      WireRoundTrips roundTrips) {
    this.connection = connection;
    this.faults = faults;
    this.counters = counters;
    this.roundTrips = roundTrips;
  }

  void relay(WireReader client, OutputStream server) throws IOException {
    for (WireMessage message = client.next(); message != null; message = client.next()) {
      counters.add(WireCount.of(message));
      String statement = statements.executedBy(message);
      if (statement != null) {
        triggerFaults(statement, server);
      }
      message.writeTo(server);
      if (message.endsRequest()) {
        roundTrips.requestEnded();
      }
      if (client.isIdle()) {
        server.flush();
      }
    }
  }

  private void triggerFaults(String statement, OutputStream server) throws IOException {
    Optional<WireFault> before = faults.poll(WirePoint.Side.BEFORE, statement);
    if (before.isPresent()) {
      server.flush(); // let the server execute the earlier statements
      connection.trigger(before.get());
    }
    faults.poll(WirePoint.Side.AFTER, statement).ifPresent(roundTrips::withholdResponse);
  }
}
