package dev.handofffence.cli;

import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads an option whose text is stored, and removes the spaces that were pasted with it. */
final class TypedText implements ITypeConverter<String> {

  /** Includes the no-break and zero-width spaces of web pages. */
  private static final String SPACES = "[\\s\\p{Z}\\x{200b}\\x{feff}]+";

  private static final Pattern SURROUNDING = Pattern.compile("\\A" + SPACES + "|" + SPACES + "\\z");

  @Override
  public String convert(String typed) {
    String text = SURROUNDING.matcher(typed).replaceAll("");
    if (text.isEmpty()) {
      throw new TypeConversionException("it must not be blank");
    }
    return text;
  }
}
