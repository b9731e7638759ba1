package dev.handofffence.rails;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Launches child builds with the current Maven installation and JDK. */
final class MavenLauncher {

  private static final boolean WINDOWS = System.getProperty("os.name").startsWith("Windows");

  private final Path home;
  private final List<String> commonArguments;
  private final Map<String, String> environment = new LinkedHashMap<>();

  MavenLauncher(Path home, List<String> commonArguments) {
    this.home = home;
    this.commonArguments = List.copyOf(commonArguments);
  }

  /** Sets an environment variable for later builds. An empty value unsets it. */
  void setVariable(String name, String value) {
    environment.put(name, value);
  }

  int run(Path directory, List<String> arguments, Path log) {
    List<String> command = new ArrayList<>();
    command.add(home.resolve("bin").resolve(WINDOWS ? "mvn.cmd" : "mvn").toString());
    command.addAll(List.of("-B", "-ntp", "-Dstyle.color=never"));
    command.addAll(commonArguments);
    command.addAll(arguments);
    ProcessBuilder process = new ProcessBuilder(command).directory(directory.toFile());
    Map<String, String> variables = process.environment();
    variables.put("JAVA_HOME", System.getProperty("java.home"));
    // The encapsulation check matches English compiler messages.
    variables.merge("MAVEN_OPTS", "-Duser.language=en", (given, english) -> given + ' ' + english);
    environment.forEach(
        (name, value) -> {
          if (value.isEmpty()) {
            variables.remove(name);
          } else {
            variables.put(name, value);
          }
        });
    return Processes.run(process, log);
  }

  /** Describes the machine and tools for the evidence file. */
  Map<String, String> system() {
    Map<String, String> system = new LinkedHashMap<>();
    system.put("java", System.getProperty("java.vm.version"));
    system.put("maven", System.getProperty("rail.mavenVersion", ""));
    system.put("os", System.getProperty("os.name") + ' ' + System.getProperty("os.arch"));
    system.put("processors", Integer.toString(Runtime.getRuntime().availableProcessors()));
    return system;
  }
}
