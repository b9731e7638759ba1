-- CatalogSql.COLUMNS
select c.relname || '.' || a.attname
from pg_catalog.pg_namespace n
  join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relkind in ('r', 'p', 'v')
  join pg_catalog.pg_attribute a
    on a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped
where n.nspname = 'durable'
;

-- CatalogSql.DISABLED_PROTECTIONS
select c.relname || ': row-level security is '
  || case when c.relrowsecurity then 'forced on the owner' else 'disabled' end
from pg_catalog.pg_namespace n
  join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relkind in ('r', 'p')
where n.nspname = 'durable'
  and (not c.relrowsecurity or c.relforcerowsecurity)
  and exists (select from pg_catalog.pg_type t
                join pg_catalog.pg_enum e on e.enumtypid = t.oid
              where t.typnamespace = n.oid and t.typname = 'scoped_table'
                and e.enumlabel = c.relname)
union all
select c.relname || ': trigger ' || t.tgname || ' is disabled'
from pg_catalog.pg_namespace n
  join pg_catalog.pg_class c on c.relnamespace = n.oid
  join pg_catalog.pg_trigger t on t.tgrelid = c.oid
where n.nspname = 'durable' and t.tgenabled = 'D'
order by 1
;

-- CatalogSql.VIEWS_WITHOUT_INVOKER
select c.relname
from pg_catalog.pg_namespace n
  join pg_catalog.pg_class c on c.relnamespace = n.oid and c.relkind = 'v'
where n.nspname = 'durable' and c.relname not in ('dispatch_queue', 'due_completion_event', 'open_conflict', 'all_scopes', 'all_pauses',
                                                  'all_schedules', 'schedule_queue', 'due_unmatched_outcome', 'due_unblock',
                                                  'open_foreign_operation', 'all_provider_keys', 'all_references', 'all_work', 'all_labels',
                                                  'cleared_work')
  and not exists (select from pg_catalog.pg_options_to_table(c.reloptions) o
                  where o.option_name = 'security_invoker' and o.option_value::boolean)
order by 1
;
