-- CallbackSql.DECLARE
select durable.declare_callbacks(cast(
  :contracts
  as text[]
), cast(
  :with_callback
  as text[]
))
where exists (
  select 1 as one
  from durable.store
  where (
    durable.store.singleton
    and durable.store.store_id = cast(:store_id as uuid)
    and durable.store.active_epoch = cast(:epoch as uuid)
    and durable.store.schema_version >= 3
    and durable.store.min_writer_version <= 3
  )
);
