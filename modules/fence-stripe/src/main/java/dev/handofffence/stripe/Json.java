package dev.handofffence.stripe;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A part of the JSON of a webhook event. An event has the API version of its webhook endpoint,
 * which can differ from the SDK's. This class therefore reads only fields that are stable across
 * versions.
 *
 * @param element null if the event has no such part
 */
record Json(@Nullable JsonElement element) {

  Json at(String name) {
    return new Json(element instanceof JsonObject object ? object.get(name) : null);
  }

  boolean isPresent() {
    return element != null && !element.isJsonNull();
  }

  Optional<String> text(String name) {
    return Optional.ofNullable(at(name).element)
        .filter(JsonElement::isJsonPrimitive)
        .map(JsonElement::getAsString);
  }

  Operation toOperation() {
    Json error = at("last_payment_error");
    Map<String, String> metadata = new HashMap<>();
    Json entries = at("metadata");
    if (entries.element instanceof JsonObject object) {
      object
          .keySet()
          .forEach(name -> entries.text(name).ifPresent(value -> metadata.put(name, value)));
    }
    return new Operation(
        text("id").orElse(""),
        text("status").orElse(""),
        error.isPresent()
            ? Operation.reason(
                error.text("code").orElse(null),
                error.text("decline_code").orElse(null),
                "payment_failed")
            : text("failure_reason").orElse(null),
        Map.copyOf(metadata));
  }
}
