CREATE TABLE subscription (id text PRIMARY KEY, active boolean NOT NULL);
CREATE TABLE invoice (job_key text PRIMARY KEY, period_key text NOT NULL, subscription_id text NOT NULL, cents bigint NOT NULL, paid text NOT NULL);
CREATE INDEX ON invoice (period_key);
CREATE INDEX ON invoice (subscription_id);
