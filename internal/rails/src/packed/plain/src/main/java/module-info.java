/** An application that speaks plain JDBC. */
module org.example.plain {
  requires dev.handofffence;
}
