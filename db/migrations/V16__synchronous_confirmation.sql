-- Workers confirm a failover only under declared synchronous replication (protocol section 4).
DO $$ BEGIN PERFORM durable.begin_migration(); END $$;
SET LOCAL citus.enable_ddl_propagation = off;

-- Concludes that a failover lost no commit, and acknowledges it, if the declaration of synchronous replication applies
-- and no worker contradicts. After a promotion, one worker must have confirmed. After a restart, which is how
-- replicated storage fails over, all must, because a restored snapshot looks the same. Without the declaration, the
-- answers prove nothing: an asynchronous standby may not know the worker that has sent a lost request.
--
-- A worker that has yet to reconnect may still contradict. The function therefore waits five seconds after the
-- detection, or ten if a listed worker has not answered. After an hour, it no longer concludes anything.
CREATE OR REPLACE FUNCTION durable.conclude_failovers() RETURNS void
    LANGUAGE plpgsql
    SET search_path = pg_catalog, pg_temp
AS
$$
DECLARE
    min_delay           constant interval := '5 seconds';
    min_delay_if_silent constant interval := '10 seconds';
    max_delay           constant interval := '1 hour';

    checked_at constant timestamptz := clock_timestamp();
    id                  integer;
BEGIN
    FOR id IN SELECT failover_id FROM durable.failover f
              WHERE kind IN ('promotion', 'restart') AND synchronous AND NOT lossless
                AND detected_at BETWEEN checked_at - max_delay AND checked_at - min_delay
                AND (SELECT bool_and(confirms)
                                AND (count(confirms) = count(*)
                                         OR f.kind = 'promotion' AND f.detected_at <= checked_at - min_delay_if_silent)
                     FROM durable.failover_answer t WHERE t.failover_id = f.failover_id)
        LOOP
            PERFORM FROM durable.server FOR UPDATE;
            UPDATE durable.failover
            SET confirmed_at    = checked_at,
                sends_intact    = true,
                lossless        = true,
                acknowledged_at = coalesce(acknowledged_at, checked_at),
                reason          = coalesce(reason, 'synchronous replication, confirmed by the workers')
            WHERE failover_id = id AND NOT lossless
              AND NOT EXISTS (SELECT FROM durable.failover_answer t WHERE t.failover_id = id AND NOT confirms);
            UPDATE durable.server SET review_at = NULL WHERE failover_no = id;
        END LOOP;
END
$$;
