-- ReferenceSql.REFERENCES
select
  located.work_id,
  (
    select durable.work_state.reference
    from durable.work_state
    where (
      durable.work_state.scope_key = located.scope_key
      and durable.work_state.work_id = located.work_id
    )
  ) as reference
from unnest(cast(
  :located_scope_key
  as bigint[]
), cast(
  :located_work_id
  as uuid[]
)) with ordinality as located (scope_key, work_id, ordinality);
