-- JobAccountsSql.FIND
select (
  select coalesce(pg_catalog.string_agg(durable.permit.destination, ','), '')
  from durable.permit
  where (
    durable.permit.scope_key = durable.work.scope_key
    and durable.permit.work_id = durable.work.work_id
  )
) as destinations
from durable.work
where (
  durable.work.provider_key = cast(:provider_key as uuid)
  and (((
    durable.work.scope_key = :scope_key
    and durable.work.contract_name = :contract
  )) is true)
);

-- JobAccountsSql.IN_SCOPE[0]
select
  pg_catalog.set_config(
    'durable.callers_scopes',
    coalesce(
      pg_catalog.current_setting('durable.scopes', true),
      ''
    ),
    true
  ),
  pg_catalog.set_config(
    'durable.scopes',
    '{' || :scope_key || '}',
    true
  ),
  pg_catalog.set_config(
    'durable.callers_seqscan',
    pg_catalog.current_setting('enable_seqscan'),
    true
  ),
  pg_catalog.set_config('enable_seqscan', 'off', true);

-- JobAccountsSql.IN_SCOPE[1]: JobAccountsSql.FIND
-- JobAccountsSql.IN_SCOPE[2]
select
  pg_catalog.set_config(
    'durable.scopes',
    coalesce(
      pg_catalog.current_setting('durable.callers_scopes', true),
      ''
    ),
    true
  ),
  pg_catalog.set_config(
    'enable_seqscan',
    coalesce(
      pg_catalog.current_setting('durable.callers_seqscan', true),
      ''
    ),
    true
  ) as seqscan;
