package org.example.encapsulation;

import dev.handofffence.generated.tables.Permit;

/** Must not compile: generated types are exported only to the library. */
final class WritesNativeRows {
  Permit table;
}
