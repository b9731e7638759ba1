-- CountSql.COUNTS
select
  count_jobs.contract_name,
  count_jobs.status,
  count_jobs.code,
  count_jobs.effect,
  count_jobs.jobs,
  count_jobs.age,
  count_jobs.unpaused_age,
  count_jobs.failing_for,
  count_jobs.needs_attention
from durable.count_jobs(true);

-- CountSql.FAILING_CALLS
select count_failing_calls.contract_name, count_failing_calls.source, count_failing_calls.calls
from durable.count_failing_calls();

-- CountSql.FAILING_SCOPES
select distinct pg_catalog.unnest(count_failing_calls.scope_keys) as scope_key
from durable.count_failing_calls();

-- CountSql.OPEN
select
  count_jobs.contract_name,
  count_jobs.status,
  count_jobs.code,
  count_jobs.effect,
  count_jobs.jobs,
  count_jobs.age,
  count_jobs.unpaused_age,
  count_jobs.failing_for,
  count_jobs.needs_attention
from durable.count_jobs(false);

-- CountSql.RECENT
select
  recent_counts.counted_at,
  recent_counts.contract_name,
  recent_counts.status,
  recent_counts.code,
  recent_counts.effect,
  recent_counts.jobs,
  recent_counts.age,
  recent_counts.unpaused_age,
  recent_counts.failing_for,
  recent_counts.needs_attention,
  recent_counts.source,
  recent_counts.calls
from durable.recent_counts();
