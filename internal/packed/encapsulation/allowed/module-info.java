/**
 * A sample application module, used to check that the library's internal packages are inaccessible.
 */
module org.example.encapsulation {
  requires dev.handofffence;
}
