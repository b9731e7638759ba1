CREATE TABLE payouts
(
    id           text PRIMARY KEY,
    account      text    NOT NULL,
    amount_cents bigint  NOT NULL,
    canceled     boolean NOT NULL DEFAULT false,
    status       text    NOT NULL DEFAULT 'open',
    version      integer NOT NULL DEFAULT 0
);

COMMENT ON COLUMN payouts.status IS 'open, paid, unpaid, or unknown until an operator has resolved the job.';
