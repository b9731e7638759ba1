import org.jspecify.annotations.NullMarked;

/** The web console for operators. */
@NullMarked
module dev.handofffence.console {
  requires transitive dev.handofffence;
  requires transitive java.sql;
  requires org.slf4j;
  requires static jdk.httpserver; // only for ConsoleServer
  requires static transitive com.google.errorprone.annotations;
  requires static transitive org.jspecify;

  exports dev.handofffence.console;
}
