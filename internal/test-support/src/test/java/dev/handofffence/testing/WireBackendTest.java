package dev.handofffence.testing;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that the test proxy withholds only the PostgreSQL response that an injected network fault
 * ({@link WireFault}) targets.
 */
class WireBackendTest {

  private final WireRoundTrips roundTrips = new WireRoundTrips();
  private final WireConnection connection =
      new WireConnection(new Socket(), new WireThreads(), new WireFaults(), new WireCounters(null));
  private final ByteArrayOutputStream client = new ByteArrayOutputStream();
  private final ExecutorService thread = Executors.newSingleThreadExecutor();

  @AfterEach
  void close() {
    connection.close();
    thread.shutdownNow();
  }

  @Test
  void withheldResponse_isDeliveredWholeOrNotAtAll() throws Exception {
    byte[] authentication = response("user");
    byte[] first = response("first");
    byte[] second = response("second");
    roundTrips.requestEnded(); // makes the fault below apply to the second request
    try (WireFault held = new WireFault(WirePoint.after("COMMIT"))) {
      roundTrips.withholdResponse(held);

      Future<?> relay = thread.submit(() -> relay(concat(authentication, first, second)));
      held.awaitReached();
      assertThat(client.toByteArray()).isEqualTo(concat(authentication, first));

      held.release();
      relay.get();
      assertThat(client.toByteArray()).isEqualTo(concat(authentication, first, second));
    }
  }

  private Void relay(byte[] fromServer) throws IOException {
    WireReader server = new WireReader(new ByteArrayInputStream(fromServer));
    new WireBackend(connection, roundTrips).relay(server, client);
    return null;
  }

  /**
   * Returns a server response that consists of a DataRow ('D') and a ReadyForQuery ('Z') message.
   */
  private static byte[] response(String row) throws IOException {
    ByteArrayOutputStream response = new ByteArrayOutputStream();
    new WireMessage('D', row.getBytes(US_ASCII)).writeTo(response);
    new WireMessage('Z', new byte[] {'I'}).writeTo(response);
    return response.toByteArray();
  }

  private static byte[] concat(byte[]... parts) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      all.writeBytes(part);
    }
    return all.toByteArray();
  }
}
