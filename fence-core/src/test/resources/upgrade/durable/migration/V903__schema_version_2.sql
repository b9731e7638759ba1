SELECT durable.begin_migration();

UPDATE durable.store SET schema_version = 2;
