ALTER TABLE orders ADD charge_key text;

COMMENT ON COLUMN orders.charge_key IS 'The key of the job that the column payment is about. Null for the first one, whose key is the order ID.';
