/**
 * The jOOQ types of the {@code durable} schema. They are internal to the library; the build fails
 * if the library's public API exposes one of them.
 */
@SuppressWarnings("module") // The target module of these exports is built later.
module dev.handofffence.generated {
  requires transitive org.jooq;
  requires static transitive org.jspecify;

  exports dev.handofffence.generated to
      dev.handofffence;
  exports dev.handofffence.generated.enums to
      dev.handofffence;
  exports dev.handofffence.generated.routines to
      dev.handofffence;
  exports dev.handofffence.generated.tables to
      dev.handofffence;
  exports dev.handofffence.generated.tables.records to
      dev.handofffence;
  exports dev.handofffence.generated.type to
      dev.handofffence;

  // jOOQ instantiates records reflectively.
  opens dev.handofffence.generated.tables.records to
      org.jooq;
}
