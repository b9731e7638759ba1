-- TransactionIdSql.HAS_WRITTEN
select (pg_catalog.pg_current_xact_id_if_assigned() is not null) as is_assigned;
