CREATE TABLE tenant (id text PRIMARY KEY, enabled boolean NOT NULL DEFAULT true);

CREATE TABLE payment (
  id integer PRIMARY KEY,
  tenant text NOT NULL REFERENCES tenant,
  authorized boolean NOT NULL DEFAULT true,
  status text NOT NULL DEFAULT 'UNPAID'
);

-- The ledger in which DbSchedulerLibrary records an attempt before it calls the provider.
CREATE TABLE charge_attempt (payment integer PRIMARY KEY REFERENCES payment, started_at timestamptz NOT NULL DEFAULT clock_timestamp());

-- The table in which db-scheduler stores its jobs.
CREATE TABLE scheduled_tasks (
  task_name text, task_instance text, task_data bytea, execution_time timestamptz, priority smallint, state text,
  picked boolean NOT NULL, picked_by text, last_heartbeat timestamptz, version bigint NOT NULL,
  last_success timestamptz, last_failure timestamptz, consecutive_failures integer,
  PRIMARY KEY (task_name, task_instance)
);
