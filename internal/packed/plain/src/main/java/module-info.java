/** A plain JDBC application. */
module org.example.plain {
  requires dev.handofffence;
}
