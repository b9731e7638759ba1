-- IntegritySql.FULL_SCAN
select durable.integrity_problems(full_scan := true) as problems;

-- IntegritySql.NO_TIMEOUT
select pg_catalog.set_config('statement_timeout', '0', true);

-- IntegritySql.SAMPLE
select durable.integrity_problems(full_scan := false) as problems;
