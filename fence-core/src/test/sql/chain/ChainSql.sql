-- ChainSql.ADD_EVENTS[0]
insert into durable.work_event (
  scope_key,
  work_id,
  lease_generation,
  event,
  actor
)
select
  bound.scope_key,
  bound.work_id,
  bound.lease_generation,
  bound.event,
  bound.actor
from unnest(
  cast(
    :bound_scope_key
    as bigint[]
  ),
  cast(
    :bound_work_id
    as uuid[]
  ),
  cast(
    :bound_lease_generation
    as int[]
  ),
  cast(
    :bound_event
    as text[]
  ),
  cast(
    :bound_actor
    as text[]
  )
) with ordinality as bound (
  scope_key,
  work_id,
  lease_generation,
  event,
  actor,
  ordinality
);

-- ChainSql.FIND
select
  job.idempotency_key,
  job.work_id,
  job.provider_key,
  job.effect,
  job.replacement_key
from
  unnest(cast(
    :given_key
    as text[]
  )) with ordinality as given (key, ordinality),
  lateral (
    select
      durable.work.idempotency_key,
      durable.work.work_id,
      durable.work.provider_key,
      durable.work.effect,
      (
        select later.idempotency_key
        from durable.work as later
        where (
          later.scope_key = durable.work.scope_key
          and later.work_id = durable.work.replaced_by
        )
      ) as replacement_key
    from durable.work
    where (
      durable.work.scope_key = :scope_key
      and (durable.work.idempotency_key = any (array [given.key::text]))
      and durable.work.contract_name = :contract
    )
    order by durable.work.idempotency_key
    fetch next 1 rows only
  ) as job
where (
  select durable.scope.scope_id
  from durable.scope
  where durable.scope.scope_key = :scope_key
) = :scope_id;

-- ChainSql.LINK_EARLIER[0]
update durable.work
set
  replaced_by = bound.replaced_by
from unnest(cast(
  :bound_scope_key
  as bigint[]
), cast(
  :bound_work_id
  as uuid[]
), cast(
  :bound_replaced_by
  as uuid[]
)) with ordinality as bound (scope_key, work_id, replaced_by, ordinality)
where (
  (durable.work.scope_key = any (array [bound.scope_key]))
  and durable.work.work_id = bound.work_id
);

-- ChainSql.LINK_LATER[0]
update durable.work
set
  replaces = bound.replaces,
  earlier_effect = cast(bound.earlier_effect as durable.effect)
from unnest(cast(
  :bound_scope_key
  as bigint[]
), cast(
  :bound_work_id
  as uuid[]
), cast(
  :bound_replaces
  as uuid[]
), cast(
  :bound_earlier_effect
  as text[]
)) with ordinality as bound (
  scope_key,
  work_id,
  replaces,
  earlier_effect,
  ordinality
)
where (
  (durable.work.scope_key = any (array [bound.scope_key]))
  and durable.work.work_id = bound.work_id
);

-- ChainSql.LOCK_AND_READ[0]
select 1 as one
from
  (
    select given.id
    from unnest(cast(
      :given_id
      as uuid[]
    ), cast(
      :given_provider_key
      as uuid[]
    ), cast(
      :given_contract
      as text[]
    )) with ordinality as given (id, provider_key, contract, ordinality)
    order by given.id
  ) as given,
  lateral (
    select 1 as one
    from durable.work
    where (
      durable.work.scope_key = :scope_key
      and durable.work.work_id = given.id
    )
    for no key update
  ) as locked;

-- ChainSql.LOCK_AND_READ[1]: ChainSql.STATES

-- ChainSql.STATES
select
  given.ordinality,
  case
    when (
      select durable.server.failover_no
      from durable.server
      where durable.server.singleton
    ) > 0 then durable.has_effect_elsewhere(
      job_key := given.provider_key,
      contract := given.contract
    )
    else false
  end as has_effect_elsewhere,
  :scope_id as scope_id,
  state.work_id,
  state.state,
  state.effect,
  state.ambiguous,
  state.is_current,
  state.revision,
  state.cancel_requested_at,
  state.has_pending_failover,
  links.replacement_key,
  links.earlier_effect
from
  unnest(cast(
    :given_id
    as uuid[]
  ), cast(
    :given_provider_key
    as uuid[]
  ), cast(
    :given_contract
    as text[]
  )) with ordinality as given (id, provider_key, contract, ordinality),
  lateral (
    select
      durable.work_state.work_id,
      durable.work_state.state,
      durable.work_state.effect,
      durable.work_state.ambiguous,
      durable.work_state.is_current,
      durable.work_state.revision,
      durable.work_state.cancel_requested_at,
      (case
        when durable.work_state.effect <> 'yes' then (
          select durable.pending_failover()
        )
      end is not null) as has_pending_failover
    from durable.work_state
    where (
      durable.work_state.scope_key = :scope_key
      and durable.work_state.work_id = given.id
    )
    offset 0 rows
  ) as state,
  lateral (
    select
      (
        select later.idempotency_key
        from durable.work as later
        where (
          later.scope_key = durable.work.scope_key
          and later.work_id = durable.work.replaced_by
        )
      ) as replacement_key,
      durable.work.earlier_effect
    from durable.work
    where (
      durable.work.scope_key = :scope_key
      and durable.work.work_id = given.id
    )
    offset 0 rows
  ) as links
where state.state is not null;
