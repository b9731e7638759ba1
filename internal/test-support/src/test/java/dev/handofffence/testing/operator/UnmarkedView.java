package dev.handofffence.testing.operator;

/** A new operator type whose author forgot to mark it as provisional. */
public interface UnmarkedView {}
