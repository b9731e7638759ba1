CREATE TABLE customer
(
    id         integer PRIMARY KEY,
    may_charge boolean NOT NULL
);

CREATE TABLE orders
(
    id           uuid    NOT NULL,
    customer_id  integer NOT NULL REFERENCES customer,
    amount_cents bigint  NOT NULL,
    payment      text,
    reference    text,
    is_canceled  boolean NOT NULL DEFAULT false,
    PRIMARY KEY (id, customer_id)
);

COMMENT ON COLUMN orders.payment IS 'Whether the customer was charged: YES, NO or UNKNOWN; null while the payment is in progress.';
COMMENT ON COLUMN orders.reference IS 'The ID of the charge at the payment provider.';
