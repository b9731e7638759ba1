package dev.handofffence.spring;

import java.time.Duration;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.bind.AbstractBindHandler;
import org.springframework.boot.context.properties.bind.BindContext;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;

/**
 * Refuses a duration in {@code fence.*} that has no unit. Spring would read it as milliseconds, so
 * {@code drain-timeout=20} would interrupt the running provider calls at every shutdown.
 */
final class DurationUnits implements ConfigurationPropertiesBindHandlerAdvisor {

  private static final Pattern NONZERO_NUMBER = Pattern.compile("[+-]?0*[1-9]\\d*");

  @Override
  public BindHandler apply(BindHandler parent) {
    return new AbstractBindHandler(parent) {
      @Override
      public <T> @Nullable Bindable<T> onStart(
          ConfigurationPropertyName name, Bindable<T> target, BindContext context) {
        if (FenceProperties.includes(name) && target.getType().toClass() == Duration.class) {
          context
              .getBinder()
              .bind(name, Bindable.of(String.class))
              .ifBound(value -> requireUnit(name, value));
        }
        return super.onStart(name, target, context);
      }
    };
  }

  private static void requireUnit(ConfigurationPropertyName name, String value) {
    if (NONZERO_NUMBER.matcher(value).matches()) {
      throw new SetupException(
          "%s is %s, which has no unit.".formatted(name, value),
          "Add ms, s, m, h or d, as in %ss.".formatted(value));
    }
  }
}
