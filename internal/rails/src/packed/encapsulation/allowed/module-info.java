/** Reads the library's module as any application would. */
module org.example.encapsulation {
  requires dev.handofffence;
}
