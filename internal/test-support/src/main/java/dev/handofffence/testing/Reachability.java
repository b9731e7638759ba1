package dev.handofffence.testing;

import com.tngtech.archunit.ArchConfiguration;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaFieldAccess.AccessType;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.JavaStaticInitializer;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds unused code in a module, including code that only tests use. This class walks the call
 * graph from the public API and from the members that picocli, Spring and JUnit call by reflection.
 */
public final class Reachability {

  /** Annotations of methods that Spring calls. */
  private static final Set<String> ENTRY_POINT_ANNOTATIONS = Set.of("Bean", "ReadOperation");

  /** Annotations of fields whose type picocli instantiates. */
  private static final Set<String> INJECTION_ANNOTATIONS = Set.of("Mixin", "ArgGroup");

  /** Annotations that name classes for picocli, Spring or JUnit to instantiate. */
  private static final Set<String> REGISTRATION_ANNOTATIONS =
      Set.of("Command", "Option", "Conditional", "Import", "ExtendWith");

  /** Supertypes of the classes that Spring Boot instantiates from {@code spring.factories}. */
  private static final Set<String> SPRING_FACTORIES =
      Set.of("FailureAnalyzer", "DatabaseInitializerDetector");

  private final JavaClasses module;

  /** The types that Spring Boot instantiates when it binds configuration properties. */
  private final Set<JavaClass> propertyTypes = new HashSet<>();

  private Reachability(JavaClasses module) {
    this.module = module;
    module.stream()
        .filter(type ->
            type.isAnnotatedWith(
                "org.springframework.boot.context.properties.ConfigurationProperties"))
        .forEach(this::addPropertyType);
  }

  private void addPropertyType(JavaClass type) {
    if (module.contain(type.getName()) && propertyTypes.add(type)) {
      type.getFields()
          .forEach(field -> field.getAllInvolvedRawTypes().forEach(this::addPropertyType));
    }
  }

  /**
   * Fails if a module has an unreachable method or a field that is never read.
   *
   * @param root a production class of the module. Its package and all subpackages are checked.
   */
  public static void verify(Class<?> root) throws IOException {
    String file = root.getSimpleName() + ".class";
    String location = Objects.requireNonNull(root.getResource(file)).toString();
    URL directory = URI.create(location.substring(0, location.length() - file.length())).toURL();
    JavaClasses module =
        ArchConfiguration.withThreadLocalScope(configuration -> {
          // To save time, import a class of another library only if it is a supertype.
          for (String kind :
              List.of(
                  "MemberTypes", "AccessesToTypes", "AnnotationTypes", "GenericSignatureTypes")) {
            configuration.setProperty(
                "import.dependencyResolutionProcess.maxIterationsFor" + kind, "0");
          }
          return new ClassFileImporter().importUrl(directory);
        });
    verify(module);
  }

  /** Like {@link #verify(Class)}, for production classes that ArchUnit has already imported. */
  public static void verify(JavaClasses module) {
    if (module.isEmpty()) {
      throw new AssertionError("No classes were imported");
    }
    Reachability analysis = new Reachability(module);
    List<String> unused =
        Stream.<JavaMember>concat(analysis.unreachableMethods(), analysis.unreadFields())
            .map(JavaMember::getFullName)
            .sorted()
            .toList();
    if (!unused.isEmpty()) {
      throw new AssertionError("No public API uses these members:\n" + String.join("\n", unused));
    }
  }

  private Stream<JavaCodeUnit> unreachableMethods() {
    List<JavaCodeUnit> all = module.stream().flatMap(type -> type.getCodeUnits().stream()).toList();
    Set<JavaCodeUnit> unreached = new HashSet<>(all);
    Deque<JavaCodeUnit> pending =
        new ArrayDeque<>(all.stream().filter(this::isEntryPoint).toList());
    while (!pending.isEmpty()) {
      JavaCodeUnit unit = pending.remove();
      if (unreached.remove(unit)) {
        unit.getCallsFromSelf()
            .forEach(call -> call.getTarget().resolveMember().ifPresent(pending::add));
        unit.getCodeUnitReferencesFromSelf()
            .forEach(reference -> reference.getTarget().resolveMember().ifPresent(pending::add));
        matchingMethods(unit, unit.getOwner().getAllSubclasses().stream()).forEach(pending::add);
      }
    }
    return unreached.stream().filter(unit -> !isBoilerplate(unit));
  }

  /**
   * Returns the fields that are never read. This check finds unused constants, such as SQL
   * statements. The call graph cannot reveal that a constant is unused, because its static
   * initializer always counts as reachable.
   */
  private Stream<JavaField> unreadFields() {
    return module.stream()
        .flatMap(type -> type.getFields().stream())
        .filter(field -> !isExported(field) && !isAnnotated(field, Set.of("Option")))
        .filter(field -> !field.getModifiers().contains(JavaModifier.SYNTHETIC))
        .filter(field -> !field.getModifiers().contains(JavaModifier.ENUM) && !isInlined(field))
        .filter(field ->
            field.getAccessesToSelf().stream()
                .noneMatch(access -> access.getAccessType() == AccessType.GET));
  }

  /** Whether the compiler may have replaced the reads of a field with its constant value. */
  private static boolean isInlined(JavaField field) {
    return field.getModifiers().contains(JavaModifier.STATIC)
        && (field.getRawType().isPrimitive() || field.getRawType().isEquivalentTo(String.class));
  }

  /**
   * Whether code outside the module can call a method or constructor. This includes every override
   * of a method of the JDK or another library.
   */
  private boolean isEntryPoint(JavaCodeUnit unit) {
    Stream<JavaClass> externalSupertypes =
        unit.getOwner().getAllClassesSelfIsAssignableTo().stream()
            .filter(type -> !module.contain(type.getName()));
    return isExported(unit)
        || unit instanceof JavaStaticInitializer
        || isAnnotated(unit, ENTRY_POINT_ANNOTATIONS)
        || (unit.isConstructor() && isCreatedByFramework(unit.getOwner()))
        || matchingMethods(unit, externalSupertypes).findAny().isPresent();
  }

  private boolean isCreatedByFramework(JavaClass type) {
    return type.isAnnotatedWith("org.springframework.boot.autoconfigure.AutoConfiguration")
        || propertyTypes.contains(type)
        || isListedCommand(type)
        || type.getAllRawInterfaces().stream()
            .anyMatch(parent -> SPRING_FACTORIES.contains(parent.getSimpleName()))
        || type.getFieldsWithTypeOfSelf().stream()
            .anyMatch(field -> isAnnotated(field, INJECTION_ANNOTATIONS))
        || type.getAnnotationsWithParameterTypeOfSelf().stream()
            .anyMatch(annotation ->
                REGISTRATION_ANNOTATIONS.contains(annotation.getRawType().getSimpleName()));
  }

  /** Whether another class names a command, to add it to picocli's tree at run time. */
  private boolean isListedCommand(JavaClass type) {
    return type.isAnnotatedWith("picocli.CommandLine$Command")
        && module.stream()
            .filter(other -> !other.equals(type))
            .flatMap(other -> other.getReferencedClassObjects().stream())
            .anyMatch(reference -> reference.getValue().equals(type));
  }

  private static boolean isAnnotated(JavaMember member, Set<String> simpleNames) {
    return member.getAnnotations().stream()
        .anyMatch(annotation -> simpleNames.contains(annotation.getRawType().getSimpleName()));
  }

  private static boolean isExported(JavaMember member) {
    return !member.getOwner().getPackageName().contains(".internal")
        && isVisible(member.getOwner().getModifiers())
        && isVisible(member.getModifiers());
  }

  private static boolean isVisible(Set<JavaModifier> modifiers) {
    return modifiers.contains(JavaModifier.PUBLIC) || modifiers.contains(JavaModifier.PROTECTED);
  }

  /**
   * Searches the given types for methods that match {@code unit}. A match in a subtype overrides
   * {@code unit}, and a match in a supertype is overridden by it. Methods are matched by name and
   * parameter count, because generic overrides have different erased types.
   */
  private static Stream<? extends JavaCodeUnit> matchingMethods(
      JavaCodeUnit unit, Stream<JavaClass> types) {
    return types
        .flatMap(type -> type.getMethods().stream())
        .filter(method -> method.getName().equals(unit.getName()))
        .filter(method -> method.getParameters().size() == unit.getParameters().size());
  }

  /**
   * Whether a member is generated by the compiler or is the private constructor of a utility class.
   */
  private static boolean isBoilerplate(JavaCodeUnit unit) {
    JavaClass owner = unit.getOwner();
    boolean noParameters = unit.getParameters().isEmpty();
    return unit.getModifiers().contains(JavaModifier.SYNTHETIC)
        || (owner.isEnum() && Set.of("values", "valueOf").contains(unit.getName()))
        || (owner.isRecord() && noParameters && owner.tryGetField(unit.getName()).isPresent())
        || (unit.isConstructor()
            && noParameters
            && unit.getModifiers().contains(JavaModifier.PRIVATE));
  }
}
