-- SearchSql.SCRIPTS[ALL][0]: SearchSql.SHOW
-- SearchSql.SCRIPTS[ALL][1]
select
  examined.id,
  examined.number,
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  ) as matches,
  seen.work_id,
  seen.scope_id,
  seen.idempotency_key,
  seen.name,
  seen.version,
  seen.provider_safety,
  seen.result_format,
  seen.max_attempts,
  seen.state,
  seen.reason,
  seen.code,
  seen.revision,
  seen.attempt,
  seen.ambiguous,
  seen.enqueued_at,
  seen.changed_at,
  seen.due_at,
  seen.lease_expires_at,
  seen.deadline_at,
  seen.cancel_requested_at
from (
  select
    source.scope_key,
    source.id,
    row_number() over (order by source.id desc) as number
  from (
    select given.scope_key, newest.work_id
    from
      unnest(cast(
        :scope_keys
        as bigint[]
      )) as given (scope_key),
      lateral (
        select durable.dispatch.work_id
        from durable.dispatch
        where (
          durable.dispatch.scope_key = given.scope_key
          and durable.dispatch.work_id < cast(:before as uuid)
          and true
        )
        order by durable.dispatch.work_id desc
        fetch next :examine rows only
      ) as newest
    union all
    select given.scope_key, newest.work_id
    from
      unnest(cast(
        :scope_keys
        as bigint[]
      )) as given (scope_key),
      lateral (
        select durable.work.work_id
        from durable.work
        where (
          durable.work.scope_key = given.scope_key
          and durable.work.work_id < cast(:before as uuid)
          and durable.work.final_state is not null
          and durable.work.payload is not null
        )
        order by durable.work.work_id desc
        fetch next :examine rows only
      ) as newest
    union all
    select given.scope_key, newest.work_id
    from
      unnest(cast(
        :scope_keys
        as bigint[]
      )) as given (scope_key),
      lateral (
        select durable.permit.work_id
        from durable.permit
        where (
          durable.permit.scope_key = given.scope_key
          and durable.permit.work_id < cast(:before as uuid)
          and durable.permit.state = cast('applied' as durable.permit_state)
        )
        order by durable.permit.work_id desc
        fetch next :examine rows only
      ) as newest
  ) as source (scope_key, id)
  order by source.id desc
  fetch next :examine rows only
) as examined
  left outer join lateral (
    select
      durable.work_state.work_id,
      durable.scope.scope_id,
      durable.work_state.idempotency_key,
      durable.contract.name,
      durable.contract.version,
      durable.contract.provider_safety,
      durable.contract.result_format,
      durable.contract.max_attempts,
      durable.work_state.state,
      durable.work_state.reason,
      case
        when durable.work_state.state <> 'succeeded' then coalesce(
          durable.work_state.code,
          (
            select durable.permit.code
            from durable.permit
            where (
              durable.permit.scope_key = durable.work_state.scope_key
              and durable.permit.work_id = durable.work_state.work_id
              and durable.permit.code is not null
            )
            order by durable.permit.lease_generation desc
            fetch next 1 rows only
          )
        )
      end as code,
      durable.work_state.revision,
      durable.work_state.attempt,
      durable.work_state.ambiguous,
      durable.work_state.enqueued_at,
      coalesce(
        durable.work_state.finished_at,
        case
          when durable.work_state.state = 'suspended' then durable.work_state.due_at
        end,
        (
          select coalesce(durable.permit.settled_at, durable.permit.granted_at)
          from durable.permit
          where (
            durable.permit.scope_key = durable.work_state.scope_key
            and durable.permit.work_id = durable.work_state.work_id
          )
          order by durable.permit.lease_generation desc
          fetch next 1 rows only
        ),
        durable.work_state.enqueued_at
      ) as changed_at,
      durable.work_state.due_at,
      durable.work_state.lease_expires_at,
      durable.work_state.deadline_at,
      durable.work_state.cancel_requested_at
    from durable.work_state
      join durable.contract
        on durable.contract.contract_key = durable.work_state.contract_key
      join durable.scope
        on durable.scope.scope_key = durable.work_state.scope_key
    where (
      durable.work_state.scope_key = examined.scope_key
      and durable.work_state.work_id = examined.id
    )
    offset 0 rows
  ) as seen
    on true
where (
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  )
  or examined.number = :examine
)
order by examined.id desc;

-- SearchSql.SCRIPTS[BY_ID][0]: SearchSql.SHOW
-- SearchSql.SCRIPTS[BY_ID][1]
select
  examined.id,
  examined.number,
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  ) as matches,
  seen.work_id,
  seen.scope_id,
  seen.idempotency_key,
  seen.name,
  seen.version,
  seen.provider_safety,
  seen.result_format,
  seen.max_attempts,
  seen.state,
  seen.reason,
  seen.code,
  seen.revision,
  seen.attempt,
  seen.ambiguous,
  seen.enqueued_at,
  seen.changed_at,
  seen.due_at,
  seen.lease_expires_at,
  seen.deadline_at,
  seen.cancel_requested_at
from (
  select
    source.scope_key,
    source.id,
    row_number() over (order by source.id desc) as number
  from (
    select given.scope_key, newest.work_id
    from
      unnest(cast(
        :scope_keys
        as bigint[]
      )) as given (scope_key),
      lateral (
        select durable.work.work_id
        from durable.work
        where (
          durable.work.scope_key = given.scope_key
          and durable.work.work_id < cast(:before as uuid)
          and durable.work.work_id = cast(:work_id as uuid)
        )
        order by durable.work.work_id desc
        fetch next :examine rows only
      ) as newest
  ) as source (scope_key, id)
  order by source.id desc
  fetch next :examine rows only
) as examined
  left outer join lateral (
    select
      durable.work_state.work_id,
      durable.scope.scope_id,
      durable.work_state.idempotency_key,
      durable.contract.name,
      durable.contract.version,
      durable.contract.provider_safety,
      durable.contract.result_format,
      durable.contract.max_attempts,
      durable.work_state.state,
      durable.work_state.reason,
      case
        when durable.work_state.state <> 'succeeded' then coalesce(
          durable.work_state.code,
          (
            select durable.permit.code
            from durable.permit
            where (
              durable.permit.scope_key = durable.work_state.scope_key
              and durable.permit.work_id = durable.work_state.work_id
              and durable.permit.code is not null
            )
            order by durable.permit.lease_generation desc
            fetch next 1 rows only
          )
        )
      end as code,
      durable.work_state.revision,
      durable.work_state.attempt,
      durable.work_state.ambiguous,
      durable.work_state.enqueued_at,
      coalesce(
        durable.work_state.finished_at,
        case
          when durable.work_state.state = 'suspended' then durable.work_state.due_at
        end,
        (
          select coalesce(durable.permit.settled_at, durable.permit.granted_at)
          from durable.permit
          where (
            durable.permit.scope_key = durable.work_state.scope_key
            and durable.permit.work_id = durable.work_state.work_id
          )
          order by durable.permit.lease_generation desc
          fetch next 1 rows only
        ),
        durable.work_state.enqueued_at
      ) as changed_at,
      durable.work_state.due_at,
      durable.work_state.lease_expires_at,
      durable.work_state.deadline_at,
      durable.work_state.cancel_requested_at
    from durable.work_state
      join durable.contract
        on durable.contract.contract_key = durable.work_state.contract_key
      join durable.scope
        on durable.scope.scope_key = durable.work_state.scope_key
    where (
      durable.work_state.scope_key = examined.scope_key
      and durable.work_state.work_id = examined.id
    )
    offset 0 rows
  ) as seen
    on true
where (
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  )
  or examined.number = :examine
)
order by examined.id desc;

-- SearchSql.SCRIPTS[BY_KEY][0]: SearchSql.SHOW
-- SearchSql.SCRIPTS[BY_KEY][1]
select
  examined.id,
  examined.number,
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  ) as matches,
  seen.work_id,
  seen.scope_id,
  seen.idempotency_key,
  seen.name,
  seen.version,
  seen.provider_safety,
  seen.result_format,
  seen.max_attempts,
  seen.state,
  seen.reason,
  seen.code,
  seen.revision,
  seen.attempt,
  seen.ambiguous,
  seen.enqueued_at,
  seen.changed_at,
  seen.due_at,
  seen.lease_expires_at,
  seen.deadline_at,
  seen.cancel_requested_at
from (
  select
    source.scope_key,
    source.id,
    row_number() over (order by source.id desc) as number
  from (
    select given.scope_key, newest.work_id
    from
      unnest(cast(
        :scope_keys
        as bigint[]
      )) as given (scope_key),
      lateral (
        select durable.work.work_id
        from durable.work
        where (
          durable.work.scope_key = given.scope_key
          and durable.work.work_id < cast(:before as uuid)
          and durable.work.idempotency_key = :key
        )
        order by durable.work.work_id desc
        fetch next :examine rows only
      ) as newest
  ) as source (scope_key, id)
  order by source.id desc
  fetch next :examine rows only
) as examined
  left outer join lateral (
    select
      durable.work_state.work_id,
      durable.scope.scope_id,
      durable.work_state.idempotency_key,
      durable.contract.name,
      durable.contract.version,
      durable.contract.provider_safety,
      durable.contract.result_format,
      durable.contract.max_attempts,
      durable.work_state.state,
      durable.work_state.reason,
      case
        when durable.work_state.state <> 'succeeded' then coalesce(
          durable.work_state.code,
          (
            select durable.permit.code
            from durable.permit
            where (
              durable.permit.scope_key = durable.work_state.scope_key
              and durable.permit.work_id = durable.work_state.work_id
              and durable.permit.code is not null
            )
            order by durable.permit.lease_generation desc
            fetch next 1 rows only
          )
        )
      end as code,
      durable.work_state.revision,
      durable.work_state.attempt,
      durable.work_state.ambiguous,
      durable.work_state.enqueued_at,
      coalesce(
        durable.work_state.finished_at,
        case
          when durable.work_state.state = 'suspended' then durable.work_state.due_at
        end,
        (
          select coalesce(durable.permit.settled_at, durable.permit.granted_at)
          from durable.permit
          where (
            durable.permit.scope_key = durable.work_state.scope_key
            and durable.permit.work_id = durable.work_state.work_id
          )
          order by durable.permit.lease_generation desc
          fetch next 1 rows only
        ),
        durable.work_state.enqueued_at
      ) as changed_at,
      durable.work_state.due_at,
      durable.work_state.lease_expires_at,
      durable.work_state.deadline_at,
      durable.work_state.cancel_requested_at
    from durable.work_state
      join durable.contract
        on durable.contract.contract_key = durable.work_state.contract_key
      join durable.scope
        on durable.scope.scope_key = durable.work_state.scope_key
    where (
      durable.work_state.scope_key = examined.scope_key
      and durable.work_state.work_id = examined.id
    )
    offset 0 rows
  ) as seen
    on true
where (
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  )
  or examined.number = :examine
)
order by examined.id desc;

-- SearchSql.SCRIPTS[LEASED][0]: SearchSql.SHOW
-- SearchSql.SCRIPTS[LEASED][1]
select
  examined.id,
  examined.number,
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  ) as matches,
  seen.work_id,
  seen.scope_id,
  seen.idempotency_key,
  seen.name,
  seen.version,
  seen.provider_safety,
  seen.result_format,
  seen.max_attempts,
  seen.state,
  seen.reason,
  seen.code,
  seen.revision,
  seen.attempt,
  seen.ambiguous,
  seen.enqueued_at,
  seen.changed_at,
  seen.due_at,
  seen.lease_expires_at,
  seen.deadline_at,
  seen.cancel_requested_at
from (
  select
    source.scope_key,
    source.id,
    row_number() over (order by source.id desc) as number
  from (
    select durable.dispatch.scope_key, durable.dispatch.work_id
    from durable.dispatch
    where (
      durable.dispatch.state = cast('leased' as durable.dispatch_state)
      and ((durable.dispatch.scope_key = any (
        cast(
          :scope_keys
          as bigint[]
        )
      )) is true)
      and ((durable.dispatch.work_id < cast(:before as uuid)) is true)
    )
    order by durable.dispatch.work_id desc
    fetch next :examine rows only
  ) as source (scope_key, id)
  order by source.id desc
  fetch next :examine rows only
) as examined
  left outer join lateral (
    select
      durable.work_state.work_id,
      durable.scope.scope_id,
      durable.work_state.idempotency_key,
      durable.contract.name,
      durable.contract.version,
      durable.contract.provider_safety,
      durable.contract.result_format,
      durable.contract.max_attempts,
      durable.work_state.state,
      durable.work_state.reason,
      case
        when durable.work_state.state <> 'succeeded' then coalesce(
          durable.work_state.code,
          (
            select durable.permit.code
            from durable.permit
            where (
              durable.permit.scope_key = durable.work_state.scope_key
              and durable.permit.work_id = durable.work_state.work_id
              and durable.permit.code is not null
            )
            order by durable.permit.lease_generation desc
            fetch next 1 rows only
          )
        )
      end as code,
      durable.work_state.revision,
      durable.work_state.attempt,
      durable.work_state.ambiguous,
      durable.work_state.enqueued_at,
      coalesce(
        durable.work_state.finished_at,
        case
          when durable.work_state.state = 'suspended' then durable.work_state.due_at
        end,
        (
          select coalesce(durable.permit.settled_at, durable.permit.granted_at)
          from durable.permit
          where (
            durable.permit.scope_key = durable.work_state.scope_key
            and durable.permit.work_id = durable.work_state.work_id
          )
          order by durable.permit.lease_generation desc
          fetch next 1 rows only
        ),
        durable.work_state.enqueued_at
      ) as changed_at,
      durable.work_state.due_at,
      durable.work_state.lease_expires_at,
      durable.work_state.deadline_at,
      durable.work_state.cancel_requested_at
    from durable.work_state
      join durable.contract
        on durable.contract.contract_key = durable.work_state.contract_key
      join durable.scope
        on durable.scope.scope_key = durable.work_state.scope_key
    where (
      durable.work_state.scope_key = examined.scope_key
      and durable.work_state.work_id = examined.id
    )
    offset 0 rows
  ) as seen
    on true
where (
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  )
  or examined.number = :examine
)
order by examined.id desc;

-- SearchSql.SCRIPTS[OF_OLD_EPOCH][0]: SearchSql.SHOW
-- SearchSql.SCRIPTS[OF_OLD_EPOCH][1]
select
  examined.id,
  examined.number,
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  ) as matches,
  seen.work_id,
  seen.scope_id,
  seen.idempotency_key,
  seen.name,
  seen.version,
  seen.provider_safety,
  seen.result_format,
  seen.max_attempts,
  seen.state,
  seen.reason,
  seen.code,
  seen.revision,
  seen.attempt,
  seen.ambiguous,
  seen.enqueued_at,
  seen.changed_at,
  seen.due_at,
  seen.lease_expires_at,
  seen.deadline_at,
  seen.cancel_requested_at
from (
  select
    source.scope_key,
    source.id,
    row_number() over (order by source.id desc) as number
  from (
    select given.scope_key, newest.work_id
    from
      unnest(cast(
        :scope_keys
        as bigint[]
      )) as given (scope_key),
      lateral (
        select durable.dispatch.work_id
        from durable.dispatch
        where (
          durable.dispatch.scope_key = given.scope_key
          and durable.dispatch.work_id < cast(:before as uuid)
          and durable.dispatch.epoch_no < (
            select durable.store.epoch_no
            from durable.store
          )
        )
        order by durable.dispatch.work_id desc
        fetch next :examine rows only
      ) as newest
  ) as source (scope_key, id)
  order by source.id desc
  fetch next :examine rows only
) as examined
  left outer join lateral (
    select
      durable.work_state.work_id,
      durable.scope.scope_id,
      durable.work_state.idempotency_key,
      durable.contract.name,
      durable.contract.version,
      durable.contract.provider_safety,
      durable.contract.result_format,
      durable.contract.max_attempts,
      durable.work_state.state,
      durable.work_state.reason,
      case
        when durable.work_state.state <> 'succeeded' then coalesce(
          durable.work_state.code,
          (
            select durable.permit.code
            from durable.permit
            where (
              durable.permit.scope_key = durable.work_state.scope_key
              and durable.permit.work_id = durable.work_state.work_id
              and durable.permit.code is not null
            )
            order by durable.permit.lease_generation desc
            fetch next 1 rows only
          )
        )
      end as code,
      durable.work_state.revision,
      durable.work_state.attempt,
      durable.work_state.ambiguous,
      durable.work_state.enqueued_at,
      coalesce(
        durable.work_state.finished_at,
        case
          when durable.work_state.state = 'suspended' then durable.work_state.due_at
        end,
        (
          select coalesce(durable.permit.settled_at, durable.permit.granted_at)
          from durable.permit
          where (
            durable.permit.scope_key = durable.work_state.scope_key
            and durable.permit.work_id = durable.work_state.work_id
          )
          order by durable.permit.lease_generation desc
          fetch next 1 rows only
        ),
        durable.work_state.enqueued_at
      ) as changed_at,
      durable.work_state.due_at,
      durable.work_state.lease_expires_at,
      durable.work_state.deadline_at,
      durable.work_state.cancel_requested_at
    from durable.work_state
      join durable.contract
        on durable.contract.contract_key = durable.work_state.contract_key
      join durable.scope
        on durable.scope.scope_key = durable.work_state.scope_key
    where (
      durable.work_state.scope_key = examined.scope_key
      and durable.work_state.work_id = examined.id
    )
    offset 0 rows
  ) as seen
    on true
where (
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  )
  or examined.number = :examine
)
order by examined.id desc;

-- SearchSql.SCRIPTS[SUCCEEDED][0]: SearchSql.SHOW
-- SearchSql.SCRIPTS[SUCCEEDED][1]
select
  examined.id,
  examined.number,
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  ) as matches,
  seen.work_id,
  seen.scope_id,
  seen.idempotency_key,
  seen.name,
  seen.version,
  seen.provider_safety,
  seen.result_format,
  seen.max_attempts,
  seen.state,
  seen.reason,
  seen.code,
  seen.revision,
  seen.attempt,
  seen.ambiguous,
  seen.enqueued_at,
  seen.changed_at,
  seen.due_at,
  seen.lease_expires_at,
  seen.deadline_at,
  seen.cancel_requested_at
from (
  select
    source.scope_key,
    source.id,
    row_number() over (order by source.id desc) as number
  from (
    select given.scope_key, newest.work_id
    from
      unnest(cast(
        :scope_keys
        as bigint[]
      )) as given (scope_key),
      lateral (
        select durable.permit.work_id
        from durable.permit
        where (
          durable.permit.scope_key = given.scope_key
          and durable.permit.work_id < cast(:before as uuid)
          and durable.permit.state = cast('applied' as durable.permit_state)
        )
        order by durable.permit.work_id desc
        fetch next :examine rows only
      ) as newest
  ) as source (scope_key, id)
  order by source.id desc
  fetch next :examine rows only
) as examined
  left outer join lateral (
    select
      durable.work_state.work_id,
      durable.scope.scope_id,
      durable.work_state.idempotency_key,
      durable.contract.name,
      durable.contract.version,
      durable.contract.provider_safety,
      durable.contract.result_format,
      durable.contract.max_attempts,
      durable.work_state.state,
      durable.work_state.reason,
      case
        when durable.work_state.state <> 'succeeded' then coalesce(
          durable.work_state.code,
          (
            select durable.permit.code
            from durable.permit
            where (
              durable.permit.scope_key = durable.work_state.scope_key
              and durable.permit.work_id = durable.work_state.work_id
              and durable.permit.code is not null
            )
            order by durable.permit.lease_generation desc
            fetch next 1 rows only
          )
        )
      end as code,
      durable.work_state.revision,
      durable.work_state.attempt,
      durable.work_state.ambiguous,
      durable.work_state.enqueued_at,
      coalesce(
        durable.work_state.finished_at,
        case
          when durable.work_state.state = 'suspended' then durable.work_state.due_at
        end,
        (
          select coalesce(durable.permit.settled_at, durable.permit.granted_at)
          from durable.permit
          where (
            durable.permit.scope_key = durable.work_state.scope_key
            and durable.permit.work_id = durable.work_state.work_id
          )
          order by durable.permit.lease_generation desc
          fetch next 1 rows only
        ),
        durable.work_state.enqueued_at
      ) as changed_at,
      durable.work_state.due_at,
      durable.work_state.lease_expires_at,
      durable.work_state.deadline_at,
      durable.work_state.cancel_requested_at
    from durable.work_state
      join durable.contract
        on durable.contract.contract_key = durable.work_state.contract_key
      join durable.scope
        on durable.scope.scope_key = durable.work_state.scope_key
    where (
      durable.work_state.scope_key = examined.scope_key
      and durable.work_state.work_id = examined.id
    )
    offset 0 rows
  ) as seen
    on true
where (
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  )
  or examined.number = :examine
)
order by examined.id desc;

-- SearchSql.SCRIPTS[SUSPENDED][0]: SearchSql.SHOW
-- SearchSql.SCRIPTS[SUSPENDED][1]
select
  examined.id,
  examined.number,
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  ) as matches,
  seen.work_id,
  seen.scope_id,
  seen.idempotency_key,
  seen.name,
  seen.version,
  seen.provider_safety,
  seen.result_format,
  seen.max_attempts,
  seen.state,
  seen.reason,
  seen.code,
  seen.revision,
  seen.attempt,
  seen.ambiguous,
  seen.enqueued_at,
  seen.changed_at,
  seen.due_at,
  seen.lease_expires_at,
  seen.deadline_at,
  seen.cancel_requested_at
from (
  select
    source.scope_key,
    source.id,
    row_number() over (order by source.id desc) as number
  from (
    select given.scope_key, newest.work_id
    from
      unnest(cast(
        :scope_keys
        as bigint[]
      )) as given (scope_key),
      lateral (
        select durable.dispatch.work_id
        from durable.dispatch
        where (
          durable.dispatch.scope_key = given.scope_key
          and durable.dispatch.work_id < cast(:before as uuid)
          and durable.dispatch.state = cast('suspended' as durable.dispatch_state)
        )
        order by durable.dispatch.work_id desc
        fetch next :examine rows only
      ) as newest
    union all
    select given.scope_key, newest.work_id
    from
      unnest(cast(
        :scope_keys
        as bigint[]
      )) as given (scope_key),
      lateral (
        select durable.dispatch.work_id
        from durable.dispatch
        where (
          durable.dispatch.scope_key = given.scope_key
          and durable.dispatch.work_id < cast(:before as uuid)
          and not (durable.dispatch.state = cast('suspended' as durable.dispatch_state))
          and durable.dispatch.epoch_no < (
            select durable.store.epoch_no
            from durable.store
          )
          and (exists (select 1
          from
            durable.epoch,
            durable.contract,
            lateral (
              select 1 as found
              from durable.dispatch
              where (
                durable.dispatch.state = cast('ready' as durable.dispatch_state)
                and durable.dispatch.epoch_no = durable.epoch.epoch_no
                and durable.dispatch.contract_key = durable.contract.contract_key
                and durable.dispatch.scope_key = given.scope_key
              )
              fetch next 1 rows only
            ) as ready
          where durable.epoch.epoch_no < (
            select durable.store.epoch_no
            from durable.store
          )
          union all
          select 1
          from durable.dispatch
          where (
            durable.dispatch.state = cast('leased' as durable.dispatch_state)
            and ((durable.dispatch.scope_key = given.scope_key) is true)
            and ((durable.dispatch.epoch_no < (
              select durable.store.epoch_no
              from durable.store
            )) is true)
          )))
        )
        order by durable.dispatch.work_id desc
        fetch next :examine rows only
      ) as newest
  ) as source (scope_key, id)
  order by source.id desc
  fetch next :examine rows only
) as examined
  left outer join lateral (
    select
      durable.work_state.work_id,
      durable.scope.scope_id,
      durable.work_state.idempotency_key,
      durable.contract.name,
      durable.contract.version,
      durable.contract.provider_safety,
      durable.contract.result_format,
      durable.contract.max_attempts,
      durable.work_state.state,
      durable.work_state.reason,
      case
        when durable.work_state.state <> 'succeeded' then coalesce(
          durable.work_state.code,
          (
            select durable.permit.code
            from durable.permit
            where (
              durable.permit.scope_key = durable.work_state.scope_key
              and durable.permit.work_id = durable.work_state.work_id
              and durable.permit.code is not null
            )
            order by durable.permit.lease_generation desc
            fetch next 1 rows only
          )
        )
      end as code,
      durable.work_state.revision,
      durable.work_state.attempt,
      durable.work_state.ambiguous,
      durable.work_state.enqueued_at,
      coalesce(
        durable.work_state.finished_at,
        case
          when durable.work_state.state = 'suspended' then durable.work_state.due_at
        end,
        (
          select coalesce(durable.permit.settled_at, durable.permit.granted_at)
          from durable.permit
          where (
            durable.permit.scope_key = durable.work_state.scope_key
            and durable.permit.work_id = durable.work_state.work_id
          )
          order by durable.permit.lease_generation desc
          fetch next 1 rows only
        ),
        durable.work_state.enqueued_at
      ) as changed_at,
      durable.work_state.due_at,
      durable.work_state.lease_expires_at,
      durable.work_state.deadline_at,
      durable.work_state.cancel_requested_at
    from durable.work_state
      join durable.contract
        on durable.contract.contract_key = durable.work_state.contract_key
      join durable.scope
        on durable.scope.scope_key = durable.work_state.scope_key
    where (
      durable.work_state.scope_key = examined.scope_key
      and durable.work_state.work_id = examined.id
    )
    offset 0 rows
  ) as seen
    on true
where (
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  )
  or examined.number = :examine
)
order by examined.id desc;

-- SearchSql.SCRIPTS[UNENDED][0]: SearchSql.SHOW
-- SearchSql.SCRIPTS[UNENDED][1]
select
  examined.id,
  examined.number,
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  ) as matches,
  seen.work_id,
  seen.scope_id,
  seen.idempotency_key,
  seen.name,
  seen.version,
  seen.provider_safety,
  seen.result_format,
  seen.max_attempts,
  seen.state,
  seen.reason,
  seen.code,
  seen.revision,
  seen.attempt,
  seen.ambiguous,
  seen.enqueued_at,
  seen.changed_at,
  seen.due_at,
  seen.lease_expires_at,
  seen.deadline_at,
  seen.cancel_requested_at
from (
  select
    source.scope_key,
    source.id,
    row_number() over (order by source.id desc) as number
  from (
    select given.scope_key, newest.work_id
    from
      unnest(cast(
        :scope_keys
        as bigint[]
      )) as given (scope_key),
      lateral (
        select durable.dispatch.work_id
        from durable.dispatch
        where (
          durable.dispatch.scope_key = given.scope_key
          and durable.dispatch.work_id < cast(:before as uuid)
          and true
        )
        order by durable.dispatch.work_id desc
        fetch next :examine rows only
      ) as newest
  ) as source (scope_key, id)
  order by source.id desc
  fetch next :examine rows only
) as examined
  left outer join lateral (
    select
      durable.work_state.work_id,
      durable.scope.scope_id,
      durable.work_state.idempotency_key,
      durable.contract.name,
      durable.contract.version,
      durable.contract.provider_safety,
      durable.contract.result_format,
      durable.contract.max_attempts,
      durable.work_state.state,
      durable.work_state.reason,
      case
        when durable.work_state.state <> 'succeeded' then coalesce(
          durable.work_state.code,
          (
            select durable.permit.code
            from durable.permit
            where (
              durable.permit.scope_key = durable.work_state.scope_key
              and durable.permit.work_id = durable.work_state.work_id
              and durable.permit.code is not null
            )
            order by durable.permit.lease_generation desc
            fetch next 1 rows only
          )
        )
      end as code,
      durable.work_state.revision,
      durable.work_state.attempt,
      durable.work_state.ambiguous,
      durable.work_state.enqueued_at,
      coalesce(
        durable.work_state.finished_at,
        case
          when durable.work_state.state = 'suspended' then durable.work_state.due_at
        end,
        (
          select coalesce(durable.permit.settled_at, durable.permit.granted_at)
          from durable.permit
          where (
            durable.permit.scope_key = durable.work_state.scope_key
            and durable.permit.work_id = durable.work_state.work_id
          )
          order by durable.permit.lease_generation desc
          fetch next 1 rows only
        ),
        durable.work_state.enqueued_at
      ) as changed_at,
      durable.work_state.due_at,
      durable.work_state.lease_expires_at,
      durable.work_state.deadline_at,
      durable.work_state.cancel_requested_at
    from durable.work_state
      join durable.contract
        on durable.contract.contract_key = durable.work_state.contract_key
      join durable.scope
        on durable.scope.scope_key = durable.work_state.scope_key
    where (
      durable.work_state.scope_key = examined.scope_key
      and durable.work_state.work_id = examined.id
    )
    offset 0 rows
  ) as seen
    on true
where (
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  )
  or examined.number = :examine
)
order by examined.id desc;

-- SearchSql.SCRIPTS[UNENDED_OR_WITHOUT_EFFECT][0]: SearchSql.SHOW
-- SearchSql.SCRIPTS[UNENDED_OR_WITHOUT_EFFECT][1]
select
  examined.id,
  examined.number,
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  ) as matches,
  seen.work_id,
  seen.scope_id,
  seen.idempotency_key,
  seen.name,
  seen.version,
  seen.provider_safety,
  seen.result_format,
  seen.max_attempts,
  seen.state,
  seen.reason,
  seen.code,
  seen.revision,
  seen.attempt,
  seen.ambiguous,
  seen.enqueued_at,
  seen.changed_at,
  seen.due_at,
  seen.lease_expires_at,
  seen.deadline_at,
  seen.cancel_requested_at
from (
  select
    source.scope_key,
    source.id,
    row_number() over (order by source.id desc) as number
  from (
    select given.scope_key, newest.work_id
    from
      unnest(cast(
        :scope_keys
        as bigint[]
      )) as given (scope_key),
      lateral (
        select durable.dispatch.work_id
        from durable.dispatch
        where (
          durable.dispatch.scope_key = given.scope_key
          and durable.dispatch.work_id < cast(:before as uuid)
          and true
        )
        order by durable.dispatch.work_id desc
        fetch next :examine rows only
      ) as newest
    union all
    select given.scope_key, newest.work_id
    from
      unnest(cast(
        :scope_keys
        as bigint[]
      )) as given (scope_key),
      lateral (
        select durable.work.work_id
        from durable.work
        where (
          durable.work.scope_key = given.scope_key
          and durable.work.work_id < cast(:before as uuid)
          and durable.work.final_state is not null
          and durable.work.payload is not null
        )
        order by durable.work.work_id desc
        fetch next :examine rows only
      ) as newest
  ) as source (scope_key, id)
  order by source.id desc
  fetch next :examine rows only
) as examined
  left outer join lateral (
    select
      durable.work_state.work_id,
      durable.scope.scope_id,
      durable.work_state.idempotency_key,
      durable.contract.name,
      durable.contract.version,
      durable.contract.provider_safety,
      durable.contract.result_format,
      durable.contract.max_attempts,
      durable.work_state.state,
      durable.work_state.reason,
      case
        when durable.work_state.state <> 'succeeded' then coalesce(
          durable.work_state.code,
          (
            select durable.permit.code
            from durable.permit
            where (
              durable.permit.scope_key = durable.work_state.scope_key
              and durable.permit.work_id = durable.work_state.work_id
              and durable.permit.code is not null
            )
            order by durable.permit.lease_generation desc
            fetch next 1 rows only
          )
        )
      end as code,
      durable.work_state.revision,
      durable.work_state.attempt,
      durable.work_state.ambiguous,
      durable.work_state.enqueued_at,
      coalesce(
        durable.work_state.finished_at,
        case
          when durable.work_state.state = 'suspended' then durable.work_state.due_at
        end,
        (
          select coalesce(durable.permit.settled_at, durable.permit.granted_at)
          from durable.permit
          where (
            durable.permit.scope_key = durable.work_state.scope_key
            and durable.permit.work_id = durable.work_state.work_id
          )
          order by durable.permit.lease_generation desc
          fetch next 1 rows only
        ),
        durable.work_state.enqueued_at
      ) as changed_at,
      durable.work_state.due_at,
      durable.work_state.lease_expires_at,
      durable.work_state.deadline_at,
      durable.work_state.cancel_requested_at
    from durable.work_state
      join durable.contract
        on durable.contract.contract_key = durable.work_state.contract_key
      join durable.scope
        on durable.scope.scope_key = durable.work_state.scope_key
    where (
      durable.work_state.scope_key = examined.scope_key
      and durable.work_state.work_id = examined.id
    )
    offset 0 rows
  ) as seen
    on true
where (
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  )
  or examined.number = :examine
)
order by examined.id desc;

-- SearchSql.SCRIPTS[WITHOUT_EFFECT][0]: SearchSql.SHOW
-- SearchSql.SCRIPTS[WITHOUT_EFFECT][1]
select
  examined.id,
  examined.number,
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  ) as matches,
  seen.work_id,
  seen.scope_id,
  seen.idempotency_key,
  seen.name,
  seen.version,
  seen.provider_safety,
  seen.result_format,
  seen.max_attempts,
  seen.state,
  seen.reason,
  seen.code,
  seen.revision,
  seen.attempt,
  seen.ambiguous,
  seen.enqueued_at,
  seen.changed_at,
  seen.due_at,
  seen.lease_expires_at,
  seen.deadline_at,
  seen.cancel_requested_at
from (
  select
    source.scope_key,
    source.id,
    row_number() over (order by source.id desc) as number
  from (
    select given.scope_key, newest.work_id
    from
      unnest(cast(
        :scope_keys
        as bigint[]
      )) as given (scope_key),
      lateral (
        select durable.work.work_id
        from durable.work
        where (
          durable.work.scope_key = given.scope_key
          and durable.work.work_id < cast(:before as uuid)
          and durable.work.final_state is not null
          and durable.work.payload is not null
        )
        order by durable.work.work_id desc
        fetch next :examine rows only
      ) as newest
  ) as source (scope_key, id)
  order by source.id desc
  fetch next :examine rows only
) as examined
  left outer join lateral (
    select
      durable.work_state.work_id,
      durable.scope.scope_id,
      durable.work_state.idempotency_key,
      durable.contract.name,
      durable.contract.version,
      durable.contract.provider_safety,
      durable.contract.result_format,
      durable.contract.max_attempts,
      durable.work_state.state,
      durable.work_state.reason,
      case
        when durable.work_state.state <> 'succeeded' then coalesce(
          durable.work_state.code,
          (
            select durable.permit.code
            from durable.permit
            where (
              durable.permit.scope_key = durable.work_state.scope_key
              and durable.permit.work_id = durable.work_state.work_id
              and durable.permit.code is not null
            )
            order by durable.permit.lease_generation desc
            fetch next 1 rows only
          )
        )
      end as code,
      durable.work_state.revision,
      durable.work_state.attempt,
      durable.work_state.ambiguous,
      durable.work_state.enqueued_at,
      coalesce(
        durable.work_state.finished_at,
        case
          when durable.work_state.state = 'suspended' then durable.work_state.due_at
        end,
        (
          select coalesce(durable.permit.settled_at, durable.permit.granted_at)
          from durable.permit
          where (
            durable.permit.scope_key = durable.work_state.scope_key
            and durable.permit.work_id = durable.work_state.work_id
          )
          order by durable.permit.lease_generation desc
          fetch next 1 rows only
        ),
        durable.work_state.enqueued_at
      ) as changed_at,
      durable.work_state.due_at,
      durable.work_state.lease_expires_at,
      durable.work_state.deadline_at,
      durable.work_state.cancel_requested_at
    from durable.work_state
      join durable.contract
        on durable.contract.contract_key = durable.work_state.contract_key
      join durable.scope
        on durable.scope.scope_key = durable.work_state.scope_key
    where (
      durable.work_state.scope_key = examined.scope_key
      and durable.work_state.work_id = examined.id
    )
    offset 0 rows
  ) as seen
    on true
where (
  (
    (
      :state = ''
      or seen.state = :state
    )
    and (
      :contract = ''
      or seen.name = :contract
    )
    and (
      :code = ''
      or seen.code = :code
      or seen.reason = :code
    )
    and (seen.changed_at >= to_timestamp(cast(:since as double precision)))
  )
  or examined.number = :examine
)
order by examined.id desc;

-- SearchSql.SHOW
select
  pg_catalog.set_config(
    'durable.scopes',
    cast(cast(
      :scope_keys
      as bigint[]
    ) as varchar),
    true
  ),
  pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true),
  pg_catalog.set_config('enable_seqscan', 'off', true),
  pg_catalog.set_config('enable_bitmapscan', 'off', true),
  pg_catalog.set_config('enable_hashjoin', 'off', true),
  pg_catalog.set_config('enable_mergejoin', 'off', true),
  pg_catalog.set_config('enable_material', 'off', true),
  pg_catalog.set_config('enable_memoize', 'off', true),
  pg_catalog.set_config('jit', 'off', true);
