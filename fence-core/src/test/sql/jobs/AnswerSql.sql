-- AnswerSql.ENTER[0]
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
    cast(cast(
      :scopes
      as bigint[]
    ) as varchar),
    true
  );

-- AnswerSql.ENTER[1]: PlannerSql.OVERRIDE

-- AnswerSql.LEAVE[0]
select pg_catalog.set_config(
  'durable.scopes',
  coalesce(
    pg_catalog.current_setting('durable.callers_scopes', true),
    ''
  ),
  true
);

-- AnswerSql.LEAVE[1]: PlannerSql.RESTORE
