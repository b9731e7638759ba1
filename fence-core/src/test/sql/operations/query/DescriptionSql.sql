-- DescriptionSql.DESCRIPTIONS
select
  listed.ordinality,
  (
    select durable.work.description
    from durable.work
    where (
      durable.work.scope_key = listed.scope_key
      and durable.work.work_id = listed.work_id
    )
  ) as description
from unnest(cast(
  :listed_scope_key
  as bigint[]
), cast(
  :listed_work_id
  as uuid[]
)) with ordinality as listed (scope_key, work_id, ordinality);

-- DescriptionSql.LABELS
select durable.label.name, durable.label.value, durable.label.encrypted_value
from durable.label
where (
  durable.label.scope_key = :scope_key
  and durable.label.work_id = cast(:work_id as uuid)
  and durable.label.name <> '(amount)'
);
