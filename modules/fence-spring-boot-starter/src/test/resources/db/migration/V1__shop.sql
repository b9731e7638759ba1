CREATE TABLE customer (
    id         integer PRIMARY KEY,
    may_charge boolean NOT NULL
);
INSERT INTO customer VALUES (1, true), (2, false);

CREATE TABLE orders (
    id          text PRIMARY KEY,
    customer_id integer NOT NULL REFERENCES customer (id),
    payment     text
);
