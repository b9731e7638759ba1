import org.jspecify.annotations.NullMarked;

/** A PostgreSQL job queue for payments and other calls that you cannot undo. */
@NullMarked
module dev.handofffence {
  requires transitive java.sql;
  requires transitive org.jooq;
  requires dev.handofffence.generated;
  requires org.postgresql.jdbc;
  requires org.slf4j;
  requires static com.fasterxml.jackson.databind; // one of the two Jacksons, only for JSON
  requires static tools.jackson.databind;
  requires static com.cronutils; // only for cron schedules
  requires static flyway.core; // only to deploy the schema
  requires static jakarta.xml.bind; // jOOQ's classes carry its annotations; javadoc must find them
  requires static transitive org.jspecify; // @Nullable stands in public signatures

  exports dev.handofffence;
  exports dev.handofffence.operator;
  exports dev.handofffence.store;
  exports dev.handofffence.worker;

  // Resource folders, whose names are those of packages: unless they are open to everybody, Flyway
  // lists the scripts on the module path but cannot read them.
  opens durable.docs;
  opens durable.migration;
  opens durable.roles;
}
