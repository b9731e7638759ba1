package dev.handofffence.internal.operations.admin;

/** Receives the problems that an inspection of the store finds. */
@FunctionalInterface
interface Findings {
  void add(String message, String fix);
}
