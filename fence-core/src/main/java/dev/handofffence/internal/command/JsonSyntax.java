package dev.handofffence.internal.command;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks the syntax of a result that an operator has entered (RFC 8259). The process may have no
 * JSON library, and PostgreSQL must not parse the text, because its log would then reveal it.
 */
final class JsonSyntax {

  private static final Pattern TOKEN =
      Pattern.compile(
          "[ \\t\\n\\r]*+(?:(?<punctuation>[\\[\\]{}:,])"
              + "|(?<string>\"(?:[^\"\\\\\\x00-\\x1f]++|\\\\[\"\\\\/bfnrt]|\\\\u\\p{XDigit}{4})*+\")"
              + "|true|false|null|-?(?:0|[1-9]\\d*+)(?:\\.\\d++)?(?:[eE][+-]?\\d++)?)[ \\t\\n\\r]*+");

  /** An array or object without nested ones, in which s is a string and v is any other value. */
  private static final Pattern CONTAINER =
      Pattern.compile("\\[(?:[sv](?:,[sv])*+)?]|\\{(?:s:[sv](?:,s:[sv])*+)?}");

  private JsonSyntax() {}

  /** Reduces each value to one letter. A valid text leaves exactly one. */
  static boolean isValid(String text) {
    StringBuilder reduced = new StringBuilder();
    Matcher token = TOKEN.matcher(text);
    for (int position = 0; position < text.length(); position = token.end()) {
      if (!token.region(position, text.length()).lookingAt()) {
        return false;
      }
      String punctuation = token.group("punctuation");
      if (punctuation == null) {
        reduced.append(token.start("string") < 0 ? 'v' : 's');
        continue;
      }
      reduced.append(punctuation);
      if (punctuation.equals("]") || punctuation.equals("}")) {
        int start = reduced.lastIndexOf(punctuation.equals("]") ? "[" : "{");
        if (start < 0 || !CONTAINER.matcher(reduced.substring(start)).matches()) {
          return false;
        }
        reduced.replace(start, reduced.length(), "v");
      }
    }
    return reduced.toString().matches("[sv]");
  }
}
