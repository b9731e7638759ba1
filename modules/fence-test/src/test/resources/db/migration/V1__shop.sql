CREATE TABLE customer
(
    id         integer PRIMARY KEY,
    may_charge boolean NOT NULL
);
INSERT INTO customer
VALUES (4711, true),
       (4712, false);
CREATE TABLE orders
(
    id        uuid PRIMARY KEY,
    payment   text,
    reference text
);
CREATE TABLE charge
(
    provider_key uuid PRIMARY KEY,
    order_id     uuid NOT NULL
);
