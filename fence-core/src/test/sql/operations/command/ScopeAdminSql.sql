-- ScopeAdminSql.COUNT
select
  cast(
    count(*)
    as bigint
  ) as row_count,
  cast(
    count(*) filter (where (
      durable.dispatch.state = cast('leased' as durable.dispatch_state)
      and (
        durable.dispatch.lease_expires_at > pg_catalog.clock_timestamp()
        or (((
          (
            select pooled.pooled
            from durable.worker as pooled
              join durable.live_worker
                on durable.live_worker.worker_id = pooled.worker_id
            where pooled.worker_id = durable.dispatch.lease_owner
          )
          or durable.has_session(worker := durable.dispatch.lease_owner)
        )) is true)
      )
    ))
    as bigint
  ) as running_count
from durable.dispatch
where durable.dispatch.scope_key = :scope_key;

-- ScopeAdminSql.DISABLE[0]
update durable.scope
set
  disabled_at = pg_catalog.clock_timestamp(),
  disabled_by = :actor,
  disable_reason = :reason
where durable.scope.scope_key = :scope_key;

-- ScopeAdminSql.LOCK[0]
select durable.lock_exclusively(
  :scope_key,
  (:lock_timeout_micros * interval '1 microsecond')
);

-- ScopeAdminSql.LOCK[1]
select 1 as one
from durable.scope
where durable.scope.scope_key = :scope_key
for key share;

-- ScopeAdminSql.MARK_MOVED[0]
update durable.scope
set
  moved_at = pg_catalog.clock_timestamp(),
  moved_by = :actor,
  move_reason = :reason
where durable.scope.scope_key = :scope_key;

-- ScopeAdminSql.MARK_MOVED[1]
update durable.dispatch
set
  moved = true
where (
  durable.dispatch.scope_key = :scope_key
  and ((durable.dispatch.moved <> true) is true)
);

-- ScopeAdminSql.MARK_MOVED[2]
update durable.completion_event
set
  moved = true
where (
  durable.completion_event.scope_key = :scope_key
  and ((durable.completion_event.moved <> true) is true)
);

-- ScopeAdminSql.UNFINISHED
select durable.dispatch.work_id
from durable.dispatch
where (
  durable.dispatch.scope_key = :scope_key
  and durable.dispatch.work_id > cast(:work_id as uuid)
)
order by durable.dispatch.work_id
fetch next :limit rows only;

-- ScopeAdminSql.UNMARK_MOVED[0]
update durable.scope
set
  moved_at = null,
  moved_by = null,
  move_reason = null
where durable.scope.scope_key = :scope_key;

-- ScopeAdminSql.UNMARK_MOVED[1]
update durable.dispatch
set
  moved = false
where (
  durable.dispatch.scope_key = :scope_key
  and ((durable.dispatch.moved <> false) is true)
);

-- ScopeAdminSql.UNMARK_MOVED[2]
update durable.completion_event
set
  moved = false
where (
  durable.completion_event.scope_key = :scope_key
  and ((durable.completion_event.moved <> false) is true)
);
