package dev.handofffence.internal.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.handofffence.fixture.DurableDatabase;
import java.util.UUID;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;

/**
 * Records which permits the workers of the previous release have ended. The store does not say who
 * has recovered a lease, but the history checker may excuse only that release.
 */
final class PreviousReleaseLog {

  /** The session setting that is true on the connections of those workers. */
  static final String SETTING = "soak.is_previous_release";

  private PreviousReleaseLog() {}

  static void create(DurableDatabase database) {
    database.execute(
        """
        CREATE TABLE app.ended_by_previous_release (work_id uuid, generation integer);
        CREATE FUNCTION app.note_previous_release() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS
        'BEGIN
            INSERT INTO app.ended_by_previous_release VALUES (NEW.work_id, NEW.lease_generation);
            RETURN NULL;
        END';
        CREATE TRIGGER note_previous_release AFTER UPDATE ON durable.permit FOR EACH ROW
            WHEN (OLD.ended_at IS NULL AND NEW.ended_at IS NOT NULL AND current_setting('%s', true) = 'true')
            EXECUTE FUNCTION app.note_previous_release()
        """
            .formatted(SETTING));
  }

  /** Adds the permits to the observations, and returns their number. */
  static int observe(SoakContext context) {
    var permits =
        DSL.using(context.database.superuser(), SQLDialect.POSTGRES)
            .fetch("SELECT work_id, generation FROM app.ended_by_previous_release");
    assertThat(permits).as("permits that the previous release ended").isNotEmpty();
    for (var permit : permits) {
      context.observations.endedByPreviousRelease(
          permit.get(0, UUID.class), permit.get(1, int.class));
    }
    return permits.size();
  }
}
