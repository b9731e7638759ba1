CREATE TABLE sellers (id integer PRIMARY KEY, iban text NOT NULL, blocked boolean NOT NULL DEFAULT false);
CREATE TABLE seller_payouts (id uuid PRIMARY KEY, seller integer NOT NULL REFERENCES sellers, cents bigint NOT NULL, paid text, code text);

INSERT INTO sellers VALUES (1, 'XX00SELLER1', false), (2, 'XX00SELLER2', false), (3, 'XX00SELLER3', false);
