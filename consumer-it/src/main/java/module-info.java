import org.jspecify.annotations.NullMarked;

/** An example shop that depends only on the published artifacts. */
@NullMarked
module dev.handofffence.shop {
  requires dev.handofffence;
  requires flyway.core;
  requires tools.jackson.databind;
  requires static org.jspecify;

  // Jackson accesses payloads by reflection.
  opens dev.handofffence.shop to
      tools.jackson.databind;

  // jOOQ instantiates records by reflection.
  opens dev.handofffence.shop.db.tables.records to
      org.jooq;

  // Flyway can read migrations only from an unconditionally open package.
  opens db.migration;
}
