-- HostSettingsSql.READ
select name, setting, source
from pg_catalog.pg_settings
where name in ('lock_timeout', 'statement_timeout',
  'idle_in_transaction_session_timeout', 'synchronous_commit')
order by name
;
