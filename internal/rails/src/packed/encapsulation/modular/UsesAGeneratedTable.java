package org.example.encapsulation;

import dev.handofffence.generated.tables.Permit;

/**
 * Sample application code for {@code EncapsulationCheck}. It must fail to compile, because the
 * generated jOOQ classes are exported only to the library.
 */
final class UsesAGeneratedTable {
  Permit table;
}
