package dev.handofffence.internal.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jooq.DSLContext;
import org.jooq.Field;
import org.jooq.Query;
import org.jooq.Record;
import org.jooq.ResultQuery;
import org.jooq.SQLDialect;
import org.jooq.Select;
import org.jooq.conf.RenderQuotedNames;
import org.jooq.conf.Settings;
import org.jooq.impl.DSL;
import org.jspecify.annotations.Nullable;

/**
 * An immutable statement, rendered once and independently of the caller's jOOQ settings. Every bind
 * value must be a named parameter, and constants must be inlined.
 */
public final class Statement {

  /** The parameter prefix, which cannot occur elsewhere in the rendered SQL. */
  private static final String PARAMETER_PREFIX = "\u0001";

  private static final Pattern NAMED_PARAMETER = Pattern.compile(PARAMETER_PREFIX + "(\\w+)");

  private static final DSLContext RENDERER =
      DSL.using(
          SQLDialect.POSTGRES,
          new Settings().withRenderFormatted(false).withRenderNamedParamPrefix(PARAMETER_PREFIX));

  private final @Nullable Query query;
  private final String text;
  private final List<String> parameters;
  private final @Nullable RowDecoder rows;

  private Statement(
      @Nullable Query query, String text, List<String> parameters, @Nullable RowDecoder rows) {
    this.query = query;
    this.text = text;
    this.parameters = parameters;
    this.rows = rows;
  }

  /** Renders a statement whose result is discarded. */
  public static Statement of(Query query) {
    return render(query, null);
  }

  /** Renders a query whose rows are available from {@link Results}. */
  public static Statement ofRows(ResultQuery<? extends Record> query) {
    // Not Select.fields(): they belong to a derived table, in which equal column names of a join
    // are ambiguous.
    List<? extends Field<?>> columns =
        query instanceof Select<?> select ? select.getSelect() : List.of(query.fields());
    return render(query, new RowDecoder(columns));
  }

  /** Wraps plain SQL that has no parameters and no result. */
  public static Statement ofText(String text) {
    return new Statement(null, text, List.of(), null);
  }

  private static Statement render(Query query, @Nullable RowDecoder rows) {
    List<String> parameters = new ArrayList<>();
    Matcher matcher = NAMED_PARAMETER.matcher(RENDERER.renderNamedParams(query));
    StringBuilder text = new StringBuilder();
    while (matcher.find()) {
      String name = matcher.group(1);
      if (Character.isDigit(name.charAt(0))) {
        throw new IllegalArgumentException(
            "Bind value " + name + " is neither a named parameter nor inlined: " + query);
      }
      parameters.add(name);
      matcher.appendReplacement(text, "?");
    }
    return new Statement(query, matcher.appendTail(text).toString(), List.copyOf(parameters), rows);
  }

  public String text() {
    return text;
  }

  /** Returns the parameter names in placeholder order. */
  public List<String> parameters() {
    return parameters;
  }

  /** Returns the row decoder, or null if the result is discarded. */
  public @Nullable RowDecoder rows() {
    return rows;
  }

  /** Returns the formatted SQL with named parameters. */
  @Override
  public String toString() {
    Settings readable =
        new Settings().withRenderFormatted(true).withRenderQuotedNames(RenderQuotedNames.NEVER);
    return query == null ? text : DSL.using(SQLDialect.POSTGRES, readable).renderNamedParams(query);
  }
}
