package dev.handofffence.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.CancellationToken;
import dev.handofffence.fixture.CallerSession;
import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.fixture.RunningJob.Row;
import dev.handofffence.testing.WireCount;
import dev.handofffence.testing.WireProxy;
import java.util.ArrayList;
import java.util.List;
import org.jooq.Configuration;
import org.jooq.ExecuteListener;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts the fence's round trips on the wire. */
class RoundTripTest extends HandoffFixture {

  private WireProxy proxy;

  @BeforeAll
  void startProxy() {
    proxy = database.proxy();
  }

  @BeforeEach
  void allowProxy() throws Exception {
    useProxy(proxy);
  }

  @AfterAll
  void closeProxy() {
    proxy.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "prepareThreshold=5",
        "prepareThreshold=1",
        "prepareThreshold=0",
        "autosave=never",
        "preferQueryMode=extended",
        "preferQueryMode=extendedForPrepared",
        "defaultRowFetchSize=1",
        "stringtype=unspecified",
        "binaryTransfer=false"
      })
  void success_takesTwoRoundTripsEvenOnANewConnection(String option) throws Exception {
    assertTwoRoundTrips(option);
  }

  @ParameterizedTest
  @ValueSource(strings = "autosave=conservative")
  void success_takesTwoRoundTripsUnderAutosave(String option) throws Exception {
    assertTwoRoundTrips(option);
  }

  private void assertTwoRoundTrips(String option) throws Exception {
    try (CallerSession session = session(option)) {
      for (int call = 0; call < 10; call++) {
        assertThat(call(session, true).roundTrips()).as("call %s", call).isEqualTo(2);
        session.commit();
      }
    }
    try (CallerSession session = session(option)) {
      for (int call = 0; call < 10; call++) {
        assertThat(callWithListener(session).roundTrips())
            .as("with a listener, call %s", call)
            .isEqualTo(2);
        session.commit();
      }
    }
  }

  @Test
  void denial_takesTwoRoundTrips() throws Exception {
    try (CallerSession session = session()) {
      assertThat(call(session, false).roundTrips()).isEqualTo(2);
    }
  }

  @Test
  void refusalBeforeTheCallback_takesTwoRoundTrips() throws Exception {
    work.update(Row.DISPATCH, "lease_generation = 2");
    try (CallerSession session = session()) {
      assertThat(call(session, true).roundTrips()).isEqualTo(2);
    }
  }

  /**
   * The fence checks the lease again after the handoff callback. If that check fails, the fence
   * needs two extra round trips: one to find the reason, and one to restore the session.
   */
  @Test
  void refusalAfterTheCallback_takesFourRoundTrips() throws Exception {
    try (CallerSession session = session()) {
      session.execute("SELECT 1");
      WireCount count =
          proxy.count(() ->
              work.handOff(
                  session.connection(),
                  (tx, token) -> {
                    work.update(Row.DISPATCH, "lease_expires_at = clock_timestamp()");
                    return true;
                  },
                  CancellationToken.none()));
      assertThat(count.roundTrips()).isEqualTo(4);
    }
  }

  @Test
  void statements_stayPreparedOnTheServerAfterWarmUp() throws Exception {
    try (CallerSession session = session()) {
      for (int call = 0; call < 6; call++) {
        call(session, true);
        session.commit();
      }
      assertThat(call(session, true).parses()).isZero();
      assertThat(callWithListener(session).parses()).isZero();
    }
  }

  /**
   * Calls the fence and returns its network traffic counts. The transaction is started beforehand,
   * so that BEGIN is not counted.
   */
  private WireCount call(CallerSession session, boolean returnValue) throws Exception {
    session.execute("SELECT 1");
    return proxy.count(() ->
        work.handOff(session.connection(), (tx, token) -> returnValue, CancellationToken.none()));
  }

  private WireCount callWithListener(CallerSession session) throws Exception {
    List<String> seen = new ArrayList<>();
    Configuration jooq =
        DSL.using(session.connection(), SQLDialect.POSTGRES)
            .configuration()
            .derive(ExecuteListener.onExecuteEnd(context -> seen.add(context.sql())));
    session.execute("SELECT 1");
    WireCount count =
        proxy.count(() ->
            work.run(fence -> fence.execute(jooq, (tx, token) -> true, CancellationToken.none())));
    assertThat(seen).hasSize(2);
    return count;
  }

  private CallerSession session(String... options) throws Exception {
    return CallerSession.open(database.through(proxy, DurableDatabase.RUNTIME, options));
  }
}
