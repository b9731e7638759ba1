package dev.handofffence.console;

import dev.handofffence.WorkState;
import dev.handofffence.operator.WorkFilter;
import dev.handofffence.operator.WorkOperator;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;

/** Conditions of the search, by the names of its fields. Without those that are empty. */
record Selection(Map<String, String> fields) {

  static final String KEY = "q";
  static final String SCOPE = "scope";
  static final String STATE = "state";
  static final String CONTRACT = "contract";
  static final String CODE = "code";
  static final String SINCE = "since";

  static final Map<String, Duration> TIMES = times();

  /** Labels of the fields on the pages. */
  private static final Map<String, String> LABELS =
      Map.of(
          KEY, "Key or id",
          SCOPE, "Scope",
          STATE, "State",
          CONTRACT, "Contract",
          CODE, "Code or reason",
          SINCE, "Changed");

  private static final List<String> NAMES = List.of(KEY, SCOPE, STATE, CONTRACT, CODE, SINCE);

  private static Map<String, Duration> times() {
    Map<String, Duration> times = new LinkedHashMap<>();
    times.put("hour", Duration.ofHours(1));
    times.put("day", Duration.ofDays(1));
    times.put("week", Duration.ofDays(7));
    return times;
  }

  static Selection of(ConsoleRequest request) {
    Map<String, String> fields = new LinkedHashMap<>();
    for (String name : NAMES) {
      request.parameter(name).ifPresent(value -> fields.put(name, value));
    }
    return new Selection(fields);
  }

  /** Returns the selection of one group of a count. */
  static Selection of(String contract, WorkState state, String code) {
    Map<String, String> fields = new LinkedHashMap<>();
    fields.put(CONTRACT, contract);
    fields.put(STATE, Labels.lower(state));
    if (!code.isEmpty()) {
      fields.put(CODE, code);
    }
    return new Selection(fields);
  }

  String get(String name) {
    return fields.getOrDefault(name, "");
  }

  boolean isEmpty() {
    return fields.isEmpty();
  }

  /** Returns the fields as a query; also what the token of a form is about. */
  String query() {
    return fields.entrySet().stream()
        .map(
            field ->
                field.getKey() + "=" + URLEncoder.encode(field.getValue(), StandardCharsets.UTF_8))
        .collect(Collectors.joining("&"));
  }

  /** Returns the fields as entries of a list, for people. */
  List<Html> described() {
    List<Html> described = new ArrayList<>();
    fields.forEach(
        (name, value) ->
            described.add(
                Html.of(
                    "<dt>{}</dt><dd>{}</dd>\n",
                    LABELS.getOrDefault(name, name),
                    name.equals(SINCE) ? "last " + value : value)));
    return described;
  }

  List<Html> hidden() {
    return Html.hidden(fields);
  }

  /** Returns the filter. A key may look like an id: it is one when there is such a Work. */
  WorkFilter filter(WorkOperator operator) {
    WorkFilter filter = WorkFilter.all();
    for (var field : fields.entrySet()) {
      String value = field.getValue();
      filter =
          switch (field.getKey()) {
            case SCOPE -> filter.withScope(value);
            case STATE -> filter.withState(state(value));
            case CONTRACT -> filter.withContract(value);
            case CODE -> filter.withCode(value);
            case SINCE ->
                filter.changedSince(
                    Instant.now().minus(TIMES.getOrDefault(value, Duration.ofDays(1))));
            default -> byKeyOrId(operator, filter, value);
          };
    }
    return filter;
  }

  private static WorkState state(String value) {
    for (WorkState state : WorkState.values()) {
      if (state.name().equals(value.toUpperCase(Locale.ROOT))) {
        return state;
      }
    }
    return WorkState.SUSPENDED;
  }

  private static WorkFilter byKeyOrId(WorkOperator operator, WorkFilter filter, String value) {
    try {
      UUID id = UUID.fromString(value);
      if (!operator.list(WorkFilter.byId(id), 1).isEmpty()) {
        return filter.withId(id);
      }
    } catch (IllegalArgumentException e) {
      // A key that is no id.
    }
    return filter.withKey(value);
  }
}
