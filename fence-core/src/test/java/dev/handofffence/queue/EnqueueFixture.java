package dev.handofffence.queue;

import dev.handofffence.fixture.DurableDatabase;
import dev.handofffence.internal.queue.EnqueueLimits;
import dev.handofffence.internal.queue.Enqueued;
import dev.handofffence.internal.queue.Enqueuer;

/** A database, acceptance with the restricted runtime role, and looks at what it wrote. */
final class EnqueueFixture implements AutoCloseable {

  static final String DISABLE =
      "UPDATE durable.scope SET disabled_at = now(), disabled_by = 'test', disable_reason = 'test'";

  private final DurableDatabase database = DurableDatabase.create();
  private final Enqueuer acceptance =
      new Enqueuer(database.store(), database.runtime(), EnqueueLimits.standard(), true);

  Enqueuer acceptance() {
    return acceptance;
  }

  DurableDatabase database() {
    return database;
  }

  /** Returns how many rows a Work has in each table. */
  String rowsOf(Enqueued work) {
    return database.queryValue(
        """
        SELECT format('work %%s, dispatch %%s, permit %%s, event %%s',
            (SELECT count(*) FROM durable.work WHERE work_id = w.id),
            (SELECT min(state) || ' ' || count(*) FROM durable.dispatch WHERE work_id = w.id),
            (SELECT count(*) FROM durable.permit WHERE work_id = w.id),
            (SELECT count(*) FROM durable.work_event WHERE work_id = w.id))
        FROM (SELECT '%s'::uuid AS id) w
        """
            .formatted(work.workId()));
  }

  /** Returns a text that changes with any row of any table. */
  String contents() {
    return database.queryValue(
        """
        SELECT string_agg(t, ' ' ORDER BY t) FROM (
            SELECT 'scope' || hashtextextended(s::text, 0) FROM durable.scope s
            UNION ALL SELECT 'contract' || hashtextextended(c::text, 0) FROM durable.contract c
            UNION ALL SELECT 'work' || hashtextextended(w::text, 0) FROM durable.work w
            UNION ALL SELECT 'dispatch' || hashtextextended(d::text, 0) FROM durable.dispatch d
            UNION ALL SELECT 'event' || hashtextextended(e::text, 0) FROM durable.work_event e
            ) AS rows (t)
        """);
  }

  /** As an operator does. */
  void disableScope(String scope) {
    database.execute(DISABLE + " WHERE scope_id = '" + scope + "'");
  }

  @Override
  public void close() {
    database.close();
  }
}
