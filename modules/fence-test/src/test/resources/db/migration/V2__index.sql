-- Would wait forever for the lock that Flyway takes by default.
CREATE INDEX CONCURRENTLY ON charge (order_id);
