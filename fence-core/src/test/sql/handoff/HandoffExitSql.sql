-- HandoffExitSql.CHECK
select
  (durable.stop_handoff(reason := coalesce(
    case
      when cast(
        pg_catalog.pg_current_xact_id()
        as varchar
      ) <> :transaction_id then 'TRANSACTION_ENDED'
      when coalesce(
        pg_catalog.current_setting('durable.scopes', true),
        ''
      ) not in (
        :scopes, :plain_scopes
      ) then 'SCOPES_CHANGED'
      when current_user <> :user then 'ROLE_CHANGED'
      when pg_catalog.current_setting('transaction_read_only') <> 'off' then 'ACCESS_MODE_CHANGED'
      when coalesce(
        pg_catalog.current_setting('durable.handoff', true),
        ''
      ) <> :mark then 'SAVEPOINT_ROLLED_BACK'
    end,
    durable.expired_limit(
      job_scope := :scope_key,
      job := cast(:work_id as uuid)
    )
  )) is null),
  pg_catalog.set_config(
    'durable.scopes',
    :prior_scopes,
    (
      :had_scopes
      or coalesce(
        pg_catalog.current_setting('durable.scopes', true),
        ''
      ) = :scopes
    )
  ),
  case
    when pg_catalog.current_setting('search_path') = :search_path then ''
    else pg_catalog.set_config(
      'search_path',
      :search_path,
      (pg_catalog.set_config('search_path', null, true) <> :search_path)
    )
  end,
  pg_catalog.set_config('durable.handoff', :prior_marker, true),
  case
    when pg_catalog.current_setting('synchronous_commit') in (
      'on', 'remote_apply'
    ) then ''
    else pg_catalog.set_config('synchronous_commit', 'on', true)
  end;

-- HandoffExitSql.CHECK_AND_COMMIT[0]: HandoffExitSql.SHORT_CHECK
-- HandoffExitSql.CHECK_AND_COMMIT[1]
COMMIT;

-- HandoffExitSql.CHECK_AND_COMMIT_UNFLUSHED[0]
select (
  durable.stop_handoff(reason := coalesce(
    case
      when cast(
        pg_catalog.pg_current_xact_id()
        as varchar
      ) <> :transaction_id then 'TRANSACTION_ENDED'
      when coalesce(
        pg_catalog.current_setting('durable.scopes', true),
        ''
      ) not in (
        :scopes, :plain_scopes
      ) then 'SCOPES_CHANGED'
      when current_user <> :user then 'ROLE_CHANGED'
      when pg_catalog.current_setting('transaction_read_only') <> 'off' then 'ACCESS_MODE_CHANGED'
      when coalesce(
        pg_catalog.current_setting('durable.handoff', true),
        ''
      ) <> :mark then 'SAVEPOINT_ROLLED_BACK'
    end,
    case
      when pg_catalog.clock_timestamp() >= (pg_catalog.now() + interval '100 milliseconds') then durable.expired_limit(
        job_scope := :scope_key,
        job := cast(:work_id as uuid)
      )
    end
  )) is null
  and pg_catalog.set_config(
    'durable.scopes',
    :prior_scopes,
    (
      :had_scopes
      or coalesce(
        pg_catalog.current_setting('durable.scopes', true),
        ''
      ) = :scopes
    )
  ) is not null
  and case
    when pg_catalog.current_setting('search_path') = :search_path then ''
    else pg_catalog.set_config(
      'search_path',
      :search_path,
      (pg_catalog.set_config('search_path', null, true) <> :search_path)
    )
  end is not null
  and case
    when coalesce(
      pg_catalog.current_setting('citus.version', true),
      ''
    ) = '' then pg_catalog.set_config('synchronous_commit', 'off', true)
    else (case
      when pg_catalog.current_setting('synchronous_commit') in (
        'on', 'remote_apply'
      ) then ''
      else pg_catalog.set_config('synchronous_commit', 'on', true)
    end || pg_catalog.set_config('client_min_messages', 'warning', true))
  end is not null
);

-- HandoffExitSql.CHECK_AND_COMMIT_UNFLUSHED[1]
COMMIT;

-- HandoffExitSql.CHECK_AND_KEEP[0]: HandoffExitSql.SET_CHECK_SAVEPOINT
-- HandoffExitSql.CHECK_AND_KEEP[1]: HandoffExitSql.CHECK
-- HandoffExitSql.CHECK_AND_KEEP[2]: HandoffExitSql.RELEASE_CALLBACK
-- HandoffExitSql.CHECK_AND_KEEP[3]: HandoffExitSql.RELEASE_OPERATION

-- HandoffExitSql.CHECK_AND_ROLL_BACK[0]: HandoffExitSql.SHORT_CHECK
-- HandoffExitSql.CHECK_AND_ROLL_BACK[1]
ROLLBACK;

-- HandoffExitSql.CHECK_AND_UNDO[0]: HandoffExitSql.SET_CHECK_SAVEPOINT
-- HandoffExitSql.CHECK_AND_UNDO[1]: HandoffExitSql.CHECK
-- HandoffExitSql.CHECK_AND_UNDO[2]: HandoffExitSql.ROLLBACK_TO_CALLBACK
-- HandoffExitSql.CHECK_AND_UNDO[3]: HandoffExitSql.RESTORE
-- HandoffExitSql.CHECK_AND_UNDO[4]: HandoffExitSql.RELEASE_CALLBACK
-- HandoffExitSql.CHECK_AND_UNDO[5]: HandoffExitSql.RELEASE_OPERATION

-- HandoffExitSql.CHECK_ONLY[0]: HandoffExitSql.SHORT_CHECK

-- HandoffExitSql.CHECK_SHARED[0]
select (
  durable.stop_handoff(reason := coalesce(
    case
      when cast(
        pg_catalog.pg_current_xact_id()
        as varchar
      ) <> :transaction_id then 'TRANSACTION_ENDED'
      when coalesce(
        pg_catalog.current_setting('durable.scopes', true),
        ''
      ) not in (
        :scopes, :plain_scopes
      ) then 'SCOPES_CHANGED'
      when current_user <> :user then 'ROLE_CHANGED'
      when pg_catalog.current_setting('transaction_read_only') <> 'off' then 'ACCESS_MODE_CHANGED'
      when coalesce(
        pg_catalog.current_setting('durable.handoff', true),
        ''
      ) <> :mark then 'SAVEPOINT_ROLLED_BACK'
    end,
    case
      when pg_catalog.clock_timestamp() >= (pg_catalog.now() + interval '100 milliseconds') then (
        select max(durable.expired_limit(
          job_scope := :scope_key,
          job := job.id
        ))
        from unnest((select cast(
          :job_id
          as uuid[]
        )), (select cast(
          :job_generation
          as int[]
        ))) as job (id, generation)
      )
    end
  )) is null
  and pg_catalog.set_config(
    'durable.scopes',
    :prior_scopes,
    (
      :had_scopes
      or coalesce(
        pg_catalog.current_setting('durable.scopes', true),
        ''
      ) = :scopes
    )
  ) is not null
  and case
    when pg_catalog.current_setting('search_path') = :search_path then ''
    else pg_catalog.set_config(
      'search_path',
      :search_path,
      (pg_catalog.set_config('search_path', null, true) <> :search_path)
    )
  end is not null
  and (case
    when pg_catalog.current_setting('synchronous_commit') in (
      'on', 'remote_apply'
    ) then ''
    else pg_catalog.set_config('synchronous_commit', 'on', true)
  end || pg_catalog.set_config('client_min_messages', 'warning', true)) is not null
);

-- HandoffExitSql.CHECK_SHARED[1]
SET CONSTRAINTS ALL IMMEDIATE;

-- HandoffExitSql.CHECK_SHARED_AND_COMMIT[0]: HandoffExitSql.CHECK_SHARED[0]
-- HandoffExitSql.CHECK_SHARED_AND_COMMIT[1]: HandoffExitSql.CHECK_SHARED[1]
-- HandoffExitSql.CHECK_SHARED_AND_COMMIT[2]
COMMIT;

-- HandoffExitSql.READ_ACCESS_MODE
select (pg_catalog.current_setting('transaction_read_only') = 'on') as is_read_only;

-- HandoffExitSql.READ_CHANGE
select case
  when cast(
    pg_catalog.pg_current_xact_id()
    as varchar
  ) <> :transaction_id then 'TRANSACTION_ENDED'
  when coalesce(
    pg_catalog.current_setting('durable.scopes', true),
    ''
  ) not in (
    :scopes, :plain_scopes
  ) then 'SCOPES_CHANGED'
  when current_user <> :user then 'ROLE_CHANGED'
  when pg_catalog.current_setting('transaction_read_only') <> 'off' then 'ACCESS_MODE_CHANGED'
  when coalesce(
    pg_catalog.current_setting('durable.handoff', true),
    ''
  ) <> :mark then 'SAVEPOINT_ROLLED_BACK'
end as change;

-- HandoffExitSql.READ_SCHEMA_MISSING
select
  (pg_catalog.to_regclass('durable.store') is null) as schema_missing,
  (
    pg_catalog.current_setting('transaction_isolation') = 'read committed'
    and pg_catalog.current_setting('transaction_read_only') = 'off'
  ) as is_supported_mode;

-- HandoffExitSql.READ_VISIBILITY
select
  ((
    select count(*)
    from durable.work
    where (
      durable.work.scope_key = :scope_key
      and durable.work.work_id = cast(:work_id as uuid)
    )
  ) > 0) as work,
  ((
    select count(*)
    from durable.dispatch
    where (
      durable.dispatch.scope_key = :scope_key
      and durable.dispatch.work_id = cast(:work_id as uuid)
    )
  ) > 0) as dispatch,
  ((
    select count(*)
    from durable.permit
    where (
      durable.permit.scope_key = :scope_key
      and durable.permit.work_id = cast(:work_id as uuid)
      and durable.permit.lease_generation = :lease_generation
    )
  ) > 0) as permit;

-- HandoffExitSql.RELEASE_CALLBACK
RELEASE SAVEPOINT durable_cb;

-- HandoffExitSql.RELEASE_OPERATION
RELEASE SAVEPOINT durable_op;

-- HandoffExitSql.RESTORE
select
  case
    when (
      coalesce(
        pg_catalog.current_setting('durable.handoff', true),
        ''
      ) <> :mark
      and cast(
        pg_catalog.pg_current_xact_id()
        as varchar
      ) = :transaction_id
    ) then true
    else durable.stop_handoff(reason := 'SAVEPOINT_REPLACED')
  end,
  pg_catalog.set_config('durable.scopes', :prior_scopes, true),
  pg_catalog.set_config('durable.handoff', :prior_marker, true);

-- HandoffExitSql.ROLLBACK_AND_CHECK_SCHEMA[0]: HandoffExitSql.ROLLBACK_TO_OPERATION
-- HandoffExitSql.ROLLBACK_AND_CHECK_SCHEMA[1]: HandoffExitSql.RELEASE_OPERATION
-- HandoffExitSql.ROLLBACK_AND_CHECK_SCHEMA[2]: HandoffExitSql.READ_SCHEMA_MISSING

-- HandoffExitSql.ROLLBACK_AND_READ_ACCESS_MODE[0]: HandoffExitSql.ROLLBACK_TO_OPERATION
-- HandoffExitSql.ROLLBACK_AND_READ_ACCESS_MODE[1]: HandoffExitSql.READ_ACCESS_MODE
-- HandoffExitSql.ROLLBACK_AND_READ_ACCESS_MODE[2]: HandoffExitSql.RELEASE_OPERATION

-- HandoffExitSql.ROLLBACK_CALL[0]: HandoffExitSql.ROLLBACK_TO_OPERATION
-- HandoffExitSql.ROLLBACK_CALL[1]: HandoffExitSql.RELEASE_OPERATION

-- HandoffExitSql.ROLLBACK_CALLBACK[0]: HandoffExitSql.ROLLBACK_TO_CALLBACK
-- HandoffExitSql.ROLLBACK_CALLBACK[1]: HandoffExitSql.RESTORE
-- HandoffExitSql.ROLLBACK_CALLBACK[2]: HandoffExitSql.RELEASE_CALLBACK
-- HandoffExitSql.ROLLBACK_CALLBACK[3]: HandoffExitSql.RELEASE_OPERATION

-- HandoffExitSql.ROLLBACK_CALL_AFTER_CALLBACK[0]: HandoffExitSql.ROLLBACK_TO_OPERATION
-- HandoffExitSql.ROLLBACK_CALL_AFTER_CALLBACK[1]
select
  case
    when (
      coalesce(
        pg_catalog.current_setting('durable.handoff', true),
        ''
      ) <> :mark
      and cast(
        pg_catalog.pg_current_xact_id()
        as varchar
      ) = :transaction_id
    ) then true
    else durable.stop_handoff(reason := 'SAVEPOINT_REPLACED')
  end;

-- HandoffExitSql.ROLLBACK_CALL_AFTER_CALLBACK[2]: HandoffExitSql.RELEASE_OPERATION

-- HandoffExitSql.ROLLBACK_CHECK_AND_READ_CHANGE[0]: HandoffExitSql.ROLLBACK_TO_CHECK
-- HandoffExitSql.ROLLBACK_CHECK_AND_READ_CHANGE[1]: HandoffExitSql.READ_CHANGE

-- HandoffExitSql.ROLLBACK_TO_CALLBACK
ROLLBACK TO SAVEPOINT durable_cb;

-- HandoffExitSql.ROLLBACK_TO_CHECK
ROLLBACK TO SAVEPOINT durable_check;

-- HandoffExitSql.ROLLBACK_TO_OPERATION
ROLLBACK TO SAVEPOINT durable_op;

-- HandoffExitSql.SET_CHECK_SAVEPOINT
SAVEPOINT durable_check;

-- HandoffExitSql.SHORT_CHECK
select (
  durable.stop_handoff(reason := coalesce(
    case
      when cast(
        pg_catalog.pg_current_xact_id()
        as varchar
      ) <> :transaction_id then 'TRANSACTION_ENDED'
      when coalesce(
        pg_catalog.current_setting('durable.scopes', true),
        ''
      ) not in (
        :scopes, :plain_scopes
      ) then 'SCOPES_CHANGED'
      when current_user <> :user then 'ROLE_CHANGED'
      when pg_catalog.current_setting('transaction_read_only') <> 'off' then 'ACCESS_MODE_CHANGED'
      when coalesce(
        pg_catalog.current_setting('durable.handoff', true),
        ''
      ) <> :mark then 'SAVEPOINT_ROLLED_BACK'
    end,
    case
      when pg_catalog.clock_timestamp() >= (pg_catalog.now() + interval '100 milliseconds') then durable.expired_limit(
        job_scope := :scope_key,
        job := cast(:work_id as uuid)
      )
    end
  )) is null
  and pg_catalog.set_config(
    'durable.scopes',
    :prior_scopes,
    (
      :had_scopes
      or coalesce(
        pg_catalog.current_setting('durable.scopes', true),
        ''
      ) = :scopes
    )
  ) is not null
  and case
    when pg_catalog.current_setting('search_path') = :search_path then ''
    else pg_catalog.set_config(
      'search_path',
      :search_path,
      (pg_catalog.set_config('search_path', null, true) <> :search_path)
    )
  end is not null
  and (case
    when pg_catalog.current_setting('synchronous_commit') in (
      'on', 'remote_apply'
    ) then ''
    else pg_catalog.set_config('synchronous_commit', 'on', true)
  end || pg_catalog.set_config('client_min_messages', 'warning', true)) is not null
);
