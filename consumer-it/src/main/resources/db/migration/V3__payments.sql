CREATE TABLE payment
(
    order_id    uuid    NOT NULL,
    customer_id integer NOT NULL,
    job_key     text    NOT NULL,
    effect      text    NOT NULL,
    reference   text,
    PRIMARY KEY (order_id, job_key),
    FOREIGN KEY (order_id, customer_id) REFERENCES orders
);

COMMENT ON TABLE payment IS 'The effect of each job, for orders that can have several.';

ALTER TABLE customer ADD card text;

CREATE TABLE charge_card
(
    provider_key uuid PRIMARY KEY,
    card         text NOT NULL
);

COMMENT ON TABLE charge_card IS 'The card that the first handoff of a job has loaded.';
