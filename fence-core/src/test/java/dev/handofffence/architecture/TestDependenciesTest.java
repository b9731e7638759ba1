package dev.handofffence.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTag;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/**
 * Checks that tests and fixtures outside the {@code internal} packages use the public API, as an
 * application would.
 */
@ArchTag("slow")
@AnalyzeClasses(packages = "dev.handofffence", importOptions = ImportOption.OnlyIncludeTests.class)
class TestDependenciesTest {

  private static final String INTERNAL = "dev.handofffence.internal..";
  private static final String FIXTURE = "dev.handofffence.fixture..";

  @ArchTest
  static final ArchRule behaviorTests_useNoInternals =
      noClasses()
          .that()
          .resideOutsideOfPackages(INTERNAL, FIXTURE)
          .should()
          .dependOnClassesThat()
          .resideInAPackage(INTERNAL)
          .because("tests of implementation details belong under dev.handofffence.internal");

  /**
   * Shared fixtures may use two internal classes. {@code Fingerprint} computes a column of job rows
   * that are inserted directly. {@code LeaseOwners} gives the history checker the ID of the worker
   * that called the provider.
   */
  @ArchTest
  static final ArchRule fixtures_useNoInternalOperations =
      noClasses()
          .that()
          .resideInAPackage(FIXTURE)
          .should()
          .dependOnClassesThat(
              resideInAPackage(INTERNAL).and(not(nameMatching(".*[.](Fingerprint|LeaseOwners)"))));
}
