-- RoleGrantsSql.SET_ROLE_NAMES
select
  pg_catalog.set_config(
    'durable.owner_role',
    cast(
      current_user
      as varchar
    ),
    true
  ),
  pg_catalog.set_config('durable.dispatcher_role', :dispatcher, true),
  pg_catalog.set_config('durable.runtime_role', :runtime, true),
  pg_catalog.set_config('durable.operator_role', :operator, true),
  pg_catalog.set_config('durable.retention_role', :retention, true),
  pg_catalog.set_config('durable.viewer_role', :viewer, true);
