-- OutcomeSql.FIND_BY_PROVIDER_KEY
select durable.work.work_id
from durable.work
where (
  durable.work.provider_key = cast(:provider_key as uuid)
  and ((durable.work.scope_key = :scope_key) is true)
);

-- OutcomeSql.INSERT[0]
insert into durable.outcome (
  scope_key,
  work_id,
  entry,
  lease_generation,
  kind,
  source,
  reference,
  code,
  result
)
values (
  :scope_key,
  cast(:work_id as uuid),
  :entry,
  :generation,
  :outcome_kind,
  :actor,
  nullif(:reference, ''),
  :code,
  (cast(
    :result
    as bytea[]
  ))[1]
)
on conflict
do nothing;

-- OutcomeSql.INSERT[1]
insert into durable.work_event (
  scope_key,
  work_id,
  lease_generation,
  event,
  code,
  actor,
  reason
)
values (
  :scope_key,
  cast(:work_id as uuid),
  :generation,
  :event,
  :code,
  :actor,
  nullif(:reference, '')
);

-- OutcomeSql.INSERT_CONFLICT[0]
insert into durable.conflict (scope_key, work_id, entry, kind)
values (
  :scope_key,
  cast(:work_id as uuid),
  :entry,
  :conflict_kind
);

-- OutcomeSql.LOCK_AND_READ[0]: CommandSql.LOCK_SCOPE[0]
-- OutcomeSql.LOCK_AND_READ[1]
select job.work_id
from
  (
    select distinct
      :scope_key as target_scope,
      pg_catalog.unnest(cast(
        :target_work_id
        as uuid[]
      )) as target_id
    order by target_id
  ) as targets,
  lateral (
    select durable.work.work_id
    from durable.work
    where (
      (durable.work.scope_key = any (array [targets.target_scope]))
      and durable.work.work_id = targets.target_id
    )
    for no key update
  ) as job;

-- OutcomeSql.LOCK_AND_READ[2]
select job.work_id
from
  (
    select distinct
      :scope_key as target_scope,
      pg_catalog.unnest(cast(
        :target_work_id
        as uuid[]
      )) as target_id
    order by target_id
  ) as targets,
  lateral (
    select durable.dispatch.work_id
    from durable.dispatch
    where (
      (durable.dispatch.scope_key = any (array [targets.target_scope]))
      and durable.dispatch.work_id = targets.target_id
    )
    for update
  ) as job;

-- OutcomeSql.LOCK_AND_READ[3]: StoreSql.READ
-- OutcomeSql.LOCK_AND_READ[4]: CommandSql.PREVIOUS_COMMANDS
-- OutcomeSql.LOCK_AND_READ[5]: CommandSql.SCOPE_STATE
-- OutcomeSql.LOCK_AND_READ[6]: WorkUpdateSql.READ_JOBS
-- OutcomeSql.LOCK_AND_READ[7]: OutcomeSql.PERMITS
-- OutcomeSql.LOCK_AND_READ[8]: OutcomeSql.OUTCOMES
-- OutcomeSql.LOCK_AND_READ[9]: OutcomeSql.LOST_ATTEMPT

-- OutcomeSql.LOST_ATTEMPT
select durable.dispatch.work_id
from durable.dispatch
where (
  durable.dispatch.scope_key = :scope_key
  and durable.dispatch.work_id = cast(:work_id as uuid)
  and durable.dispatch.lost_attempt
);

-- OutcomeSql.OUTCOMES
select
  durable.outcome.kind,
  durable.outcome.source,
  durable.outcome.lease_generation,
  durable.outcome.reference,
  durable.outcome.code,
  durable.outcome.result
from durable.outcome
where (
  durable.outcome.scope_key = :scope_key
  and durable.outcome.work_id = cast(:work_id as uuid)
)
order by durable.outcome.entry;

-- OutcomeSql.PERMITS
select
  durable.permit.lease_generation,
  durable.permit.lease_owner,
  durable.permit.state,
  durable.permit.reference,
  durable.permit.resolved_at,
  durable.permit.result
from durable.permit
where (
  durable.permit.scope_key = :scope_key
  and durable.permit.work_id = cast(:work_id as uuid)
)
order by durable.permit.lease_generation;

-- OutcomeSql.SET_LOCK_TIMEOUT[0]
select pg_catalog.set_config('lock_timeout', :lock_timeout, true);

-- OutcomeSql.UPDATE_JOB[0]
update durable.dispatch
set
  has_outcome = true,
  confirmed = (
    durable.dispatch.confirmed
    or :outcome_kind = 'applied'
  ),
  ambiguous = (
    durable.dispatch.ambiguous
    or not (:is_rejected)
  ),
  lost_attempt = (
    durable.dispatch.lost_attempt
    or (
      :generation = 0
      and not (:is_rejected)
    )
  ),
  revision = (durable.dispatch.revision + 1)
where (
  durable.dispatch.scope_key = :scope_key
  and durable.dispatch.work_id = cast(:work_id as uuid)
);

-- OutcomeSql.UPDATE_JOB[1]
update durable.permit
set
  reported_state = coalesce(durable.permit.reported_state, durable.permit.state),
  state = case
    when :is_rejected then cast('no_effect' as durable.permit_state)
    else cast('unresolved' as durable.permit_state)
  end,
  resolved_at = pg_catalog.clock_timestamp(),
  reference = coalesce(
    durable.permit.reference,
    nullif(:reference, '')
  )
where (
  durable.permit.scope_key = :scope_key
  and durable.permit.work_id = cast(:work_id as uuid)
  and durable.permit.lease_generation = :generation
  and durable.permit.state <> cast('admitted' as durable.permit_state)
);
