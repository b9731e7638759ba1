-- ScanSql.AFTER
select (coalesce(pg_catalog.pg_stat_get_xact_tuples_returned(pg_catalog.to_regclass('durable.dispatch_ready_idx')), 0) + coalesce(pg_catalog.pg_stat_get_xact_tuples_returned(pg_catalog.to_regclass('durable.dispatch_leased_idx')), 0) + coalesce(pg_catalog.pg_stat_get_xact_tuples_returned(pg_catalog.to_regclass('durable.dispatch_expiring_idx')), 0) + coalesce(pg_catalog.pg_stat_get_xact_tuples_returned(pg_catalog.to_regclass('durable.completion_event_due_idx')), 0)) as entries;

-- ScanSql.BEFORE
select (coalesce(pg_catalog.pg_stat_get_xact_tuples_returned(pg_catalog.to_regclass('durable.dispatch_ready_idx')), 0) + coalesce(pg_catalog.pg_stat_get_xact_tuples_returned(pg_catalog.to_regclass('durable.dispatch_leased_idx')), 0) + coalesce(pg_catalog.pg_stat_get_xact_tuples_returned(pg_catalog.to_regclass('durable.dispatch_expiring_idx')), 0) + coalesce(pg_catalog.pg_stat_get_xact_tuples_returned(pg_catalog.to_regclass('durable.completion_event_due_idx')), 0)) as entries;
