-- DataNodeSql.HAS_CITUS
select pg_catalog.to_regclass('pg_catalog.pg_dist_local_group') is not null;

-- DataNodeSql.IS_DATA_NODE
select exists (select from pg_catalog.pg_dist_local_group where groupid <> 0);
