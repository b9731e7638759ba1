-- Runs outside a transaction, so that each batch releases its row locks. It can be repeated after an interruption.
DO
$$
    DECLARE
        last_scope bigint := -9223372036854775808;
        last_id    uuid   := '00000000-0000-0000-0000-000000000000';
    BEGIN
        LOOP
            WITH batch AS (SELECT scope_key, work_id
                           FROM durable.work
                           WHERE (scope_key, work_id) > (last_scope, last_id)
                           ORDER BY scope_key, work_id
                           LIMIT 1000 FOR NO KEY UPDATE),
                 filled AS (UPDATE durable.work w
                            SET note = 'filled'
                            FROM batch b
                            WHERE (w.scope_key, w.work_id) = (b.scope_key, b.work_id) AND w.note IS NULL)
            SELECT scope_key, work_id
            INTO last_scope, last_id
            FROM batch
            ORDER BY scope_key DESC, work_id DESC
            LIMIT 1;
            EXIT WHEN NOT FOUND;
            COMMIT;
        END LOOP;
    END
$$;
