package dev.handofffence.testing;

import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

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

  /** A message, and the SQL that it executes, if any. */
  private record Received(WireMessage message, @Nullable String statement) {}

  void relay(WireReader client, OutputStream server) throws IOException {
    for (List<Received> next = read(client); !next.isEmpty(); next = read(client)) {
      List<String> sql = next.stream().map(Received::statement).filter(Objects::nonNull).toList();
      boolean isWhole = next.getLast().message().endsRequest();
      Optional<LateRequest> late = isWhole ? faults.pollLate(sql) : Optional.empty();
      if (late.isPresent()) {
        connection.deliverLate(late.get(), next.stream().map(Received::message).toList(), server);
        return;
      }
      for (Received each : next) {
        forward(each, server);
      }
      if (client.isIdle()) {
        server.flush();
      }
    }
  }

  /** Reads one message, or a whole request if that may have to arrive late. */
  private List<Received> read(WireReader client) throws IOException {
    List<Received> received = new ArrayList<>();
    for (WireMessage message = client.next(); message != null; message = client.next()) {
      counters.add(WireCount.of(message));
      received.add(new Received(message, statements.executedBy(message)));
      boolean awaitsEnd =
          received.size() > 1 || (message.preparesStatement() && faults.expectsLateRequest());
      if (!awaitsEnd || message.endsRequest()) {
        break;
      }
    }
    return received;
  }

  private void forward(Received received, OutputStream server) throws IOException {
    if (received.statement() != null) {
      triggerFaults(received.statement(), server);
    }
    received.message().writeTo(server);
    if (received.message().endsRequest()) {
      roundTrips.requestEnded();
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
