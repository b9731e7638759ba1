package dev.handofffence.internal.sql;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A fixed sequence of statements that is sent in one network round trip. Immutable. */
public final class Script {

  private final List<Statement> statements;
  private final String text;
  private final List<String> parameters;

  private Script(List<Statement> statements) {
    this.statements = statements;
    this.text = statements.stream().map(Statement::text).collect(Collectors.joining(";\n"));
    this.parameters = statements.stream().flatMap(part -> part.parameters().stream()).toList();
  }

  public static Script of(Statement... statements) {
    return new Script(List.of(statements));
  }

  /** Returns the concatenation of this script and another. */
  public Script then(Script next) {
    return new Script(Stream.concat(statements.stream(), next.statements.stream()).toList());
  }

  public List<Statement> statements() {
    return statements;
  }

  public String text() {
    return text;
  }

  /** Returns the parameter names of all statements, in placeholder order. */
  public List<String> parameters() {
    return parameters;
  }
}
