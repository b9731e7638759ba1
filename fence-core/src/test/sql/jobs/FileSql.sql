-- FileSql.FIND
select file.recorded_at, file.members, file.contract_name, file.scope_id
from
  unnest(cast(
    :scope_keys
    as bigint[]
  )) as batch (scope_key),
  lateral (
    select durable.handoff.recorded_at, durable.handoff.members, durable.work.contract_name, durable.scope.scope_id
    from durable.handoff
      join durable.work
        on (
          durable.work.scope_key = durable.handoff.scope_key
          and durable.work.work_id = durable.handoff.work_id
        )
      join durable.scope
        on durable.scope.scope_key = durable.handoff.scope_key
    where (
      durable.handoff.scope_key = batch.scope_key
      and durable.handoff.work_id between cast(:lowest as uuid) and cast(:highest as uuid)
      and durable.work.work_id between cast(:lowest as uuid) and cast(:highest as uuid)
      and (((
        durable.handoff.file_id = cast(:file as uuid)
        and durable.handoff.members is not null
      )) is true)
    )
    fetch next 1 rows only
  ) as file;

-- FileSql.KEYS
select job.work_id, job.provider_key, job.idempotency_key
from
  unnest(cast(
    :member_work_id
    as uuid[]
  )) with ordinality as member (work_id, ordinality),
  lateral (
    select durable.work.work_id, durable.work.provider_key, durable.work.idempotency_key
    from durable.work
      join durable.contract
        on durable.contract.contract_key = durable.work.contract_key
    where (
      durable.work.scope_key = :scope_key
      and durable.work.work_id = member.work_id
    )
    offset 0 rows
  ) as job;

-- FileSql.MATCH
select status.ordinality, jobs.work_id
from
  unnest(cast(
    :status_provider_key
    as uuid[]
  ), cast(
    :status_reference
    as text[]
  )) with ordinality as status (provider_key, reference, ordinality),
  lateral (
    select matches.work_id
    from (
      select durable.work.work_id
      from durable.work
      where (
        durable.work.provider_key = nullif(status.provider_key, cast('00000000-0000-0000-0000-000000000000' as uuid))
        and (((
          durable.work.scope_key = :scope_key
          and durable.work.contract_name = :contract
        )) is true)
      )
      union
      select durable.permit.work_id
      from durable.permit
      where (
        durable.permit.reference = status.reference
        and ((durable.permit.scope_key = :scope_key) is true)
        and :contract = (
          select durable.work.contract_name
          from durable.work
          where (
            durable.work.scope_key = :scope_key
            and durable.work.work_id = durable.permit.work_id
          )
        )
        and nullif(status.provider_key, cast('00000000-0000-0000-0000-000000000000' as uuid)) is null
      )
      union
      select durable.outcome.work_id
      from durable.outcome
      where (
        durable.outcome.reference = status.reference
        and ((durable.outcome.scope_key = :scope_key) is true)
        and :contract = (
          select durable.work.contract_name
          from durable.work
          where (
            durable.work.scope_key = :scope_key
            and durable.work.work_id = durable.outcome.work_id
          )
        )
        and nullif(status.provider_key, cast('00000000-0000-0000-0000-000000000000' as uuid)) is null
      )
    ) as matches
    fetch next 2 rows only
  ) as jobs;

-- FileSql.PAYLOADS
select
  job.work_id,
  job.idempotency_key,
  job.payload,
  job.version,
  job.payload_format
from
  unnest(cast(
    :member_work_id
    as uuid[]
  )) with ordinality as member (work_id, ordinality),
  lateral (
    select
      durable.work.work_id,
      durable.work.idempotency_key,
      durable.work.payload,
      durable.contract.version,
      durable.contract.payload_format
    from durable.work
      join durable.contract
        on durable.contract.contract_key = durable.work.contract_key
    where (
      durable.work.scope_key = :scope_key
      and durable.work.work_id = member.work_id
    )
    offset 0 rows
  ) as job;
