-- A migration of the release after the next, for UpgradeTest. It ends the support for library 1.
SELECT durable.begin_migration();

UPDATE durable.store SET schema_version = 3, min_writer_version = 2;
