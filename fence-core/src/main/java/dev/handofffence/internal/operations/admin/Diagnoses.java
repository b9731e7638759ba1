package dev.handofffence.internal.operations.admin;

/** Receives the problems that an inspection of the store finds. */
@FunctionalInterface
interface Diagnoses {
  void add(String message, String fix);
}
