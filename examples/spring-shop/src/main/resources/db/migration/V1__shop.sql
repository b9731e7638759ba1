CREATE TABLE customer
(
    id         integer PRIMARY KEY,
    may_charge boolean NOT NULL
);

CREATE TABLE orders
(
    id           uuid PRIMARY KEY,
    customer_id  integer NOT NULL REFERENCES customer,
    amount_cents bigint  NOT NULL,
    payment      text,
    reference    text
);

COMMENT ON COLUMN orders.payment IS 'How the payment ended; null until then.';
COMMENT ON COLUMN orders.reference IS 'The charge at the payment provider.';

INSERT INTO customer VALUES (1, true), (2, false);
