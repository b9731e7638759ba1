package dev.handofffence.spring;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Binds the settings under the name of a provider or contract. An environment variable cannot spell
 * a name such as {@code charge-card}, so the maps in {@link FenceProperties} miss it or guess
 * another name. This class instead compares each variable with the names that the application
 * knows, ignoring case and punctuation.
 *
 * @param settings the keys under a name
 * @param isCheckedLater whether the caller refuses a name that nothing uses. A variable with an
 *     unknown name is then passed on, because a {@link WorkerCustomizer} may register that name.
 */
record NamedSettings<T>(
    ConfigurationPropertyName prefix,
    Class<T> type,
    List<String> settings,
    boolean isCheckedLater) {

  static final NamedSettings<ProviderSettings> PROVIDERS =
      new NamedSettings<>(
          ConfigurationPropertyName.of("fence.providers"),
          ProviderSettings.class,
          List.of(
              "limit.concurrency",
              "limit.rate",
              "limit.period",
              "limit-per-scope.concurrency",
              "limit-per-scope.rate",
              "limit-per-scope.period"),
          /* isCheckedLater= */ true);

  static final NamedSettings<FenceProperties.ContractRetention> RETENTION =
      new NamedSettings<>(
          ConfigurationPropertyName.of("fence.retention.contracts"),
          FenceProperties.ContractRetention.class,
          List.of("work-ttl", "key-ttl"),
          /* isCheckedLater= */ false);

  /**
   * Returns the settings of each name that has any. The sources keep their usual precedence.
   *
   * @param registered the names in the application's code
   * @throws SetupException if a key under the prefix cannot be applied
   */
  Map<String, T> bind(Environment environment, Collection<String> registered) {
    Iterable<ConfigurationPropertySource> sources = ConfigurationPropertySources.get(environment);
    Map<String, ConfigurationPropertyName> groups = spelledGroups(sources);
    Set<String> known = new TreeSet<>(registered);
    known.addAll(groups.keySet());
    List<ConfigurationPropertySource> translated = new ArrayList<>();
    for (ConfigurationPropertySource source : sources) {
      translated.add(hasVariables(source) ? translate(source, known, groups) : source);
    }
    Binder binder = new Binder(translated, new PropertySourcesPlaceholdersResolver(environment));
    BindHandler handler = new DurationUnits().apply(BindHandler.DEFAULT);
    Map<String, T> bound = new LinkedHashMap<>();
    groups.forEach((name, group) ->
        binder.bind(group, Bindable.of(type), handler).ifBound(each -> bound.put(name, each)));
    return bound;
  }

  /** Returns each name that a source other than the variables has, with its group's key. */
  private Map<String, ConfigurationPropertyName> spelledGroups(
      Iterable<ConfigurationPropertySource> sources) {
    int position = prefix.getNumberOfElements();
    Map<String, ConfigurationPropertyName> groups = new LinkedHashMap<>();
    for (ConfigurationPropertySource source : sources) {
      if (hasVariables(source)) {
        continue;
      }
      for (ConfigurationPropertyName key : keys(source)) {
        // Spring reports an unknown key itself, except among the system properties.
        if (!words(key, position + 1).equals(plain(setting(source, key)))) {
          throw unknownSetting(source, key);
        }
        groups.putIfAbsent(key.getElement(position, Form.ORIGINAL), key.chop(position + 1));
      }
    }
    return groups;
  }

  /** Returns the variables under their exact keys, and adds their names to {@code groups}. */
  private ConfigurationPropertySource translate(
      ConfigurationPropertySource variables,
      Set<String> known,
      Map<String, ConfigurationPropertyName> groups) {
    Map<String, Object> values = new HashMap<>();
    for (ConfigurationPropertyName key : keys(variables)) {
      String setting = setting(variables, key);
      String name = name(variables, key, setting, known);
      ConfigurationPropertyName group =
          groups.computeIfAbsent(
              name, _ -> ConfigurationPropertyName.of(prefix + "[" + name + "]"));
      ConfigurationProperty variable = variables.getConfigurationProperty(key);
      if (variable == null) {
        throw unknownSetting(variables, key);
      }
      Object other = values.put(group + "." + setting, variable.getValue());
      if (other != null && !other.equals(variable.getValue())) {
        throw new SetupException(
            "Two environment variables give %s.%s different values.".formatted(group, setting),
            "Remove one of them.");
      }
    }
    return new MapConfigurationPropertySource(values);
  }

  /** Returns the setting with which a key ends. */
  private String setting(ConfigurationPropertySource source, ConfigurationPropertyName key) {
    String words = words(key, prefix.getNumberOfElements() + 1);
    return settings.stream()
        .filter(setting -> words.endsWith(plain(setting)))
        .findAny()
        .orElseThrow(() -> unknownSetting(source, key));
  }

  private String name(
      ConfigurationPropertySource source,
      ConfigurationPropertyName key,
      String setting,
      Set<String> known) {
    String words = words(key, prefix.getNumberOfElements());
    String spelling = words.substring(0, words.length() - plain(setting).length());
    List<String> matches = known.stream().filter(name -> plain(name).equals(spelling)).toList();
    if (matches.size() == 1) {
      return matches.get(0);
    } else if (matches.isEmpty() && isCheckedLater) {
      return spelling;
    }
    throw new SetupException(
        matches.isEmpty()
            ? "%s matches none of the names %s.".formatted(describe(source, key), known)
            : "%s matches each of the names %s.".formatted(describe(source, key), matches),
        "Correct the variable, or set %s[NAME].%s in a file or in SPRING_APPLICATION_JSON."
            .formatted(prefix, setting));
  }

  private SetupException unknownSetting(
      ConfigurationPropertySource source, ConfigurationPropertyName key) {
    return new SetupException(
        describe(source, key) + " is unknown.",
        "After %s and a name, use one of %s.".formatted(prefix, settings));
  }

  /** Omits the value, which may be a misplaced secret. */
  private static String describe(
      ConfigurationPropertySource source, ConfigurationPropertyName key) {
    ConfigurationProperty property = source.getConfigurationProperty(key);
    return "The property %s (%s)"
        .formatted(key, property == null ? source : Objects.toString(property.getOrigin()));
  }

  private List<ConfigurationPropertyName> keys(ConfigurationPropertySource source) {
    return source instanceof IterableConfigurationPropertySource iterable
        ? iterable.stream().filter(prefix::isAncestorOf).toList()
        : List.of();
  }

  private static boolean hasVariables(ConfigurationPropertySource source) {
    return source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource;
  }

  /** Returns the letters and digits of a key's elements, starting at a position. */
  private static String words(ConfigurationPropertyName key, int from) {
    return IntStream.range(from, key.getNumberOfElements())
        .mapToObj(index -> plain(key.getElement(index, Form.ORIGINAL)))
        .collect(Collectors.joining());
  }

  private static String plain(String text) {
    return text.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "");
  }
}
