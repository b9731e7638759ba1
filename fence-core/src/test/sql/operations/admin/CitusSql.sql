-- CitusSql.CONFIGURE
select cast(
  durable.configure_citus()
  as text
);
