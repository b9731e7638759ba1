package dev.handofffence.internal.lifecycle;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import dev.handofffence.internal.store.Envelope;
import dev.handofffence.internal.store.TimeLimits;
import java.time.InstantSource;
import java.util.Calendar;
import java.util.Date;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that the rules use no jOOQ, JDBC, clock or random generator. Every class of the package is
 * a rule, unless it is named here as one that reads or writes.
 */
@Tag("slow")
class PureRulesTest {
  private static final String PACKAGE = Transition.class.getPackageName();
  private static final String MAIN =
      Transition.class.getProtectionDomain().getCodeSource().getLocation().getPath();

  private static final DescribedPredicate<JavaClass> IS_RULE =
      resideInAPackage(PACKAGE)
          .and(not(nameMatching(".*Sql(\\$.*)?")))
          .and(not(belongToAnyOf(Jobs.class, JobDecoder.class, Addressee.class)))
          .or(belongToAnyOf(TimeLimits.class))
          .or(belongToAnyOf(Envelope.class)); // the ledger compares encrypted results

  private static final JavaClasses RULES =
      new ClassFileImporter()
          .withImportOption(location -> location.contains(MAIN))
          .importPackages(PACKAGE, Envelope.class.getPackageName())
          .that(IS_RULE);

  @Test
  void rules_dependOnlyOnEachOtherTheApiAndTheJdk() {
    assertThat(RULES.contain(Transition.class) && RULES.contain(Ledger.class)).isTrue();

    classes()
        .should()
        .onlyDependOnClassesThat(
            IS_RULE.or(
                resideInAnyPackage(
                    "dev.handofffence",
                    "dev.handofffence.operator",
                    "java.lang..",
                    "java.nio",
                    "java.time..",
                    "java.util",
                    "java.util.function",
                    "java.util.stream",
                    "org.jspecify..")))
        .check(RULES);
  }

  @Test
  void rules_useNoClockOrRandomGenerator() {
    Set<String> sources = Set.of("now", "random", "randomUUID", "shuffle");

    noClasses()
        .should()
        .dependOnClassesThat(
            assignableTo(InstantSource.class)
                .or(assignableTo(RandomGenerator.class))
                .or(belongToAnyOf(System.class, Date.class, Calendar.class)))
        .orShould()
        .accessTargetWhere(
            describe(
                "is a JDK method that returns the time or a random value",
                access ->
                    access.getTargetOwner().getName().startsWith("java.")
                        && sources.contains(access.getName())))
        .check(RULES);
  }
}
