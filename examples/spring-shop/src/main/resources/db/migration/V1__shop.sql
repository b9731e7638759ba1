CREATE TABLE customer
(
    id         integer PRIMARY KEY,
    stripe_id  text    NOT NULL,
    email      text    NOT NULL,
    may_charge boolean NOT NULL,
    version    integer NOT NULL DEFAULT 0
);

CREATE TABLE orders
(
    id           uuid PRIMARY KEY,
    customer_id  integer NOT NULL REFERENCES customer,
    amount_cents bigint  NOT NULL,
    canceled     boolean NOT NULL,
    deleted      boolean NOT NULL,
    payment      text    NOT NULL,
    reference    text,
    version      integer NOT NULL DEFAULT 0
);

COMMENT ON COLUMN orders.payment IS 'open, paid, refunding, refunded, refund_failed, repaid_twice, or the code of an unsuccessful charge.';
COMMENT ON COLUMN orders.reference IS 'The ID of the successful PaymentIntent.';

INSERT INTO customer VALUES (1, 'cus_1', 'ada@example.com', true), (2, 'cus_2', 'ben@example.com', false);
