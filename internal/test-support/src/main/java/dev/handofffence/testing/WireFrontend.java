package dev.handofffence.testing;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;

/** Relays and counts client messages and triggers faults. */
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
    Optional<WireFault> before = faults.take(WirePoint.Side.BEFORE, statement);
    if (before.isPresent()) {
      server.flush(); // let the server execute the earlier statements
      connection.trigger(before.get());
    }
    faults.take(WirePoint.Side.AFTER, statement).ifPresent(roundTrips::withholdResponse);
  }
}
