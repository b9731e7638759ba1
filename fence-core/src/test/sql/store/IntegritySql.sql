-- IntegritySql.CHECK
select durable.integrity_problems(full_scan := :full_scan) as problems;

-- IntegritySql.NO_TIMEOUT
select pg_catalog.set_config('statement_timeout', '0', true)
where :full_scan;
