package dev.handofffence.cli;

import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/** The standard output of the process, in the encoding of its locale. */
final class StandardOutput extends PrintWriter {

  private final PrintStream bytes;

  StandardOutput(PrintStream bytes, Charset charset) {
    super(bytes, /* autoFlush= */ true, charset);
    this.bytes = bytes;
  }

  /**
   * Returns a buffered writer for output that becomes a file. It writes UTF-8, because a locale
   * such as that of cron would replace other letters with question marks.
   */
  static PrintWriter forFile(PrintWriter out) {
    return out instanceof StandardOutput standard
        ? new PrintWriter(standard.bytes, /* autoFlush= */ false, StandardCharsets.UTF_8)
        : out;
  }

  /** Flushes an export, and fails after a full disk or a closed pipe, which a PrintWriter hides. */
  static void requireWritten(PrintWriter out) {
    if (out.checkError()) {
      throw new IllegalStateException("Cannot write to standard output. The export is incomplete.");
    }
  }
}
