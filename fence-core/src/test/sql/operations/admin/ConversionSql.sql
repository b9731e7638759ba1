-- ConversionSql.HAS_FORMER_COLUMN
SELECT 1::text FROM pg_catalog.pg_attribute a
  JOIN pg_catalog.pg_class c ON c.oid = a.attrelid
  JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
WHERE (n.nspname, c.relname, a.attname) = ('durable', 'permit', 'settled_at')
;

-- ConversionSql.HAS_FORMER_FUNCTIONS
SELECT 1::text FROM pg_catalog.pg_proc WHERE pronamespace = 'durable'::regnamespace
HAVING encode(sha256(convert_to(string_agg(proname || prosrc, '' ORDER BY proname), 'UTF8')), 'hex')
  LIKE 'c8e1efe55a3baa4bbefdf06e%'
;

-- ConversionSql.LIVE_WORKERS
SELECT DISTINCT display_name FROM durable.live_worker;

-- ConversionSql.LOCK
SELECT durable.begin_migration(ARRAY(
  SELECT oid::regclass FROM pg_catalog.pg_class
  WHERE relnamespace = 'durable'::regnamespace AND relkind = 'r'
    AND relname NOT IN ('citus_anchor', 'durable_schema_history')))::text
;

-- ConversionSql.NO_TIMEOUT
SET LOCAL statement_timeout = 0;
