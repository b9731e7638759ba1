-- TransactionOutcomeSql.IDENTIFY[0]: StoreSql.READ
-- TransactionOutcomeSql.IDENTIFY[1]: TransactionOutcomeSql.READ_RECOVERY

-- TransactionOutcomeSql.QUERY[0]
select pg_catalog.set_config('durable.scopes', :scopes, true);

-- TransactionOutcomeSql.QUERY[1]: TransactionOutcomeSql.READ_STATUS

-- TransactionOutcomeSql.READ_RECOVERY
select pg_catalog.pg_is_in_recovery() as in_recovery;

-- TransactionOutcomeSql.READ_STATUS
select
  pg_catalog.pg_xact_status(:transaction_id::text::xid8) as status,
  pg_catalog.pg_xact_status(:handoff_id::text::xid8) as handoff_status,
  coalesce(
    (
      select cast(
        cast(durable.permit.xmax as varchar)
        as bigint
      ) as last_locker
      from durable.permit
      where (
        durable.permit.scope_key = :scope_key
        and durable.permit.work_id = cast(:work_id as uuid)
        and durable.permit.lease_generation = :lease_generation
      )
    ),
    -1
  ) as last_locker;
