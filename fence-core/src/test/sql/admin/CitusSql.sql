-- CitusSql.CONFIGURE
select durable.configure_citus()::text;
