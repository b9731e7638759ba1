-- IntegritySql.FULL_SCAN
select integrity_problems.kind, integrity_problems.message, integrity_problems.job
from durable.integrity_problems(true);

-- IntegritySql.NO_TIMEOUT
select pg_catalog.set_config('statement_timeout', '0', true);

-- IntegritySql.NO_TRANSACTION_TIMEOUT
select pg_catalog.set_config('transaction_timeout', '0', true)
where coalesce(
  pg_catalog.current_setting('transaction_timeout', true),
  ''
) <> '';

-- IntegritySql.SAMPLE
select integrity_problems.kind, integrity_problems.message, integrity_problems.job
from durable.integrity_problems(false);
