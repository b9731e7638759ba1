package dev.handofffence.batch;

import static dev.handofffence.batch.Charges.TIMEOUT;
import static dev.handofffence.batch.Charges.upTo;
import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.ScopeBinder;
import dev.handofffence.Work;
import dev.handofffence.WorkDefinition;
import dev.handofffence.WorkQueue;
import dev.handofffence.batch.Charges.Call;
import dev.handofffence.batch.Charges.Check;
import dev.handofffence.fixture.Store;
import dev.handofffence.worker.Worker;
import java.util.List;
import java.util.function.Supplier;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;

/** The base of the tests of {@code authorizeBatch}. Their workers have the restricted roles. */
abstract class ChargesFixture {

  static final int JOBS = 8;

  @AutoClose final Store store = new Store(Charges.TABLES);
  final Charges charges = new Charges();
  final WorkQueue queue = store.queue();
  final DSLContext db = DSL.using(store.runtime(), SQLDialect.POSTGRES);

  Supplier<WorkQueue.Builder> served = () -> WorkQueue.builder(db);

  /** Runs after the first group has formed, and before its transaction begins. */
  Runnable beforeTheHandoff = () -> {};

  @BeforeEach
  void addCustomers() {
    store.database.execute(Charges.ADD_CUSTOMERS);
    db.transaction(tx -> Charges.usual(tx.dsl(), List.of())); // cold, it can take a second
  }

  /** Enqueues the jobs, and runs one attempt of each. They all join the first group. */
  void runTogether(Call call, Check check) {
    charges.enqueue(queue, JOBS);
    run(charges.definition(call, check), call == Call.EACH ? JOBS : 0);
  }

  /** Runs one attempt of each job. The first group waits for the given number of threads. */
  void run(WorkDefinition<String, String> definition, int threads) {
    worker(definition, Charges.together(threads, beforeTheHandoff)).runOnce(JOBS, TIMEOUT);
  }

  Worker.Builder worker(WorkDefinition<String, String> definition, ScopeBinder binder) {
    return Worker.builder(served.get().scopeBinder(binder).build())
        .dispatcher(store.dispatcher())
        .register(definition);
  }

  Work<String, String> job(int number) {
    return queue.find(charges.contract, "k" + number).orElseThrow();
  }

  List<Integer> audit() {
    return db.resultQuery("SELECT job FROM public.audit ORDER BY 1").fetch(0, Integer.class);
  }

  /** Asserts that all other jobs were charged in their first attempt, and have written once. */
  void assertChargedExcept(Integer... missing) {
    List<Integer> expected = upTo(JOBS, missing);
    assertThat(charges.charged()).isEqualTo(expected);
    assertThat(audit()).isEqualTo(expected);
    assertThat(expected).allMatch(number -> job(number).attempt() == 1);
    assertThat(charges.calls).as("calls").anyMatch(jobs -> jobs.size() > 1);
  }
}
