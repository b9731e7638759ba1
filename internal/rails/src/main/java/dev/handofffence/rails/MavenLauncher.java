package dev.handofffence.rails;

import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.maven.shared.invoker.DefaultInvocationRequest;
import org.apache.maven.shared.invoker.DefaultInvoker;
import org.apache.maven.shared.invoker.InvocationRequest;
import org.apache.maven.shared.invoker.InvocationResult;
import org.apache.maven.shared.invoker.MavenInvocationException;

/** Launches child builds with the current Maven installation and JDK. */
final class MavenLauncher {

  private final Path home;
  private final List<String> commonArguments;
  private final Map<String, String> environment = new LinkedHashMap<>();

  MavenLauncher(Path home, List<String> commonArguments) {
    this.home = home;
    this.commonArguments = List.copyOf(commonArguments);
  }

  List<String> commonArguments() {
    return commonArguments;
  }

  /** Sets an environment variable for later builds. */
  void setVariable(String name, String value) {
    environment.put(name, value);
  }

  /** Runs a build, writes its output to a log and returns its exit code. */
  int run(Path directory, List<String> arguments, Path log) {
    InvocationRequest request =
        new DefaultInvocationRequest()
            .setMavenHome(home.toFile())
            .setJavaHome(new File(System.getProperty("java.home")))
            .setBaseDirectory(directory.toFile())
            .setBatchMode(true)
            .setNoTransferProgress(true)
            // EncapsulationCheck expects compiler messages in English.
            .setMavenOpts(System.getenv().getOrDefault("MAVEN_OPTS", "") + " -Duser.language=en")
            .addArg("-Dstyle.color=never")
            .addArgs(commonArguments)
            .addArgs(arguments);
    environment.forEach(request::addShellEnvironment);
    try (PrintStream output = new PrintStream(log.toFile(), StandardCharsets.UTF_8)) {
      request.setOutputHandler(output::println).setErrorHandler(output::println);
      InvocationResult result = new DefaultInvoker().execute(request);
      if (result.getExecutionException() != null) {
        throw new IllegalStateException("Maven did not finish", result.getExecutionException());
      }
      return result.getExitCode();
    } catch (IOException | MavenInvocationException e) {
      throw new IllegalStateException("Cannot run Maven in " + directory, e);
    }
  }

  /** Describes the machine and tools for the rail's report. */
  Map<String, String> system() {
    Map<String, String> system = new LinkedHashMap<>();
    system.put("java", System.getProperty("java.vm.version"));
    system.put("maven", System.getProperty("rail.mavenVersion", ""));
    system.put("os", System.getProperty("os.name") + ' ' + System.getProperty("os.arch"));
    system.put("processors", Integer.toString(Runtime.getRuntime().availableProcessors()));
    return system;
  }
}
