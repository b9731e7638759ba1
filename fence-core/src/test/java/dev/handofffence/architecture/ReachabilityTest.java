package dev.handofffence.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaFieldAccess.AccessType;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.JavaStaticInitializer;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Walks the call graph from the public API to find code that is unused or used only by tests. */
@AnalyzeClasses(
    packages = "dev.handofffence",
    importOptions = ArchitectureTest.ProductionClasses.class)
class ReachabilityTest {

  @ArchTest
  void everyMethod_isReachableFromThePublicApi(JavaClasses library) {
    List<JavaCodeUnit> all =
        library.stream().flatMap(type -> type.getCodeUnits().stream()).toList();
    Set<JavaCodeUnit> unreached = new HashSet<>(all);
    Deque<JavaCodeUnit> pending =
        new ArrayDeque<>(all.stream().filter(unit -> isEntryPoint(unit, library)).toList());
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

    assertThat(
            unreached.stream()
                .filter(unit -> !isBoilerplate(unit))
                .map(JavaCodeUnit::getFullName)
                .sorted())
        .as("methods that no public API reaches")
        .isEmpty();
  }

  /** Static initializers count as entry points, so an unused SQL statement needs its own check. */
  @ArchTest
  void everyInternalField_isRead(JavaClasses library) {
    assertThat(
            library.stream()
                .filter(type -> type.getPackageName().contains(".internal"))
                .flatMap(type -> type.getFields().stream())
                .filter(field -> !field.getModifiers().contains(JavaModifier.SYNTHETIC))
                .filter(
                    field -> !field.getModifiers().contains(JavaModifier.ENUM) && !isInlined(field))
                .filter(
                    field ->
                        field.getAccessesToSelf().stream()
                            .noneMatch(access -> access.getAccessType() == AccessType.GET))
                .map(JavaField::getFullName))
        .as("fields that are never read")
        .isEmpty();
  }

  private static boolean isInlined(JavaField field) {
    return field.getModifiers().contains(JavaModifier.STATIC)
        && (field.getRawType().isPrimitive() || field.getRawType().isEquivalentTo(String.class));
  }

  /**
   * Applications call the exported API; the JDK and other libraries call overrides of their
   * methods.
   */
  private static boolean isEntryPoint(JavaCodeUnit unit, JavaClasses library) {
    JavaClass owner = unit.getOwner();
    boolean exported =
        !owner.getPackageName().contains(".internal")
            && isVisible(owner.getModifiers())
            && isVisible(unit.getModifiers());
    Stream<JavaClass> externalSupertypes =
        owner.getAllClassesSelfIsAssignableTo().stream()
            .filter(type -> !library.contain(type.getName()));
    return exported
        || unit instanceof JavaStaticInitializer
        || matchingMethods(unit, externalSupertypes).findAny().isPresent();
  }

  private static boolean isVisible(Set<JavaModifier> modifiers) {
    return modifiers.contains(JavaModifier.PUBLIC) || modifiers.contains(JavaModifier.PROTECTED);
  }

  /** Matches by name and parameter count, because generic overrides have different erased types. */
  private static Stream<? extends JavaCodeUnit> matchingMethods(
      JavaCodeUnit unit, Stream<JavaClass> types) {
    return types
        .flatMap(type -> type.getMethods().stream())
        .filter(method -> method.getName().equals(unit.getName()))
        .filter(method -> method.getParameters().size() == unit.getParameters().size());
  }

  /** Compiler-generated members and the private constructors of utility classes. */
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
