-- DescriptionSql.LABELS
select durable.label.name, durable.label.value, durable.label.encrypted_value
from durable.label
where (
  durable.label.scope_key = :scope_key
  and durable.label.work_id = cast(:work_id as uuid)
);
