// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.time.Clock;
import java.time.Instant;
import java.util.Random;

/**
 * Checks that the decision logic of the entities does not depend on Akka, I/O, the system clock or
 * a random generator of its own.
 */
@AnalyzeClasses(
    packages = "io.selvedge.actors",
    importOptions = ImportOption.DoNotIncludeTests.class)
class PurityTest {
  private static final String[] PURE_PACKAGES = {
    "io.selvedge.actors.entity..",
    "io.selvedge.actors.command..",
    "io.selvedge.actors.allocation..",
    "io.selvedge.actors.publication..",
    "io.selvedge.actors.fabric..",
    "io.selvedge.actors.authority..",
    "io.selvedge.actors.node..",
    "io.selvedge.actors.tunnel..",
    "io.selvedge.actors.resource.."
  };

  @ArchTest
  static final ArchRule NO_AKKA_OR_IO_DEPENDENCIES =
      noClasses()
          .that()
          .resideInAnyPackage(PURE_PACKAGES)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "akka..",
              "scala..",
              "java.io..",
              "java.net..",
              "java.nio.file..",
              "java.util.concurrent..")
          .because("the same logic runs both in actors and in property tests");

  @ArchTest
  static final ArchRule NO_CLOCK_OR_RANDOM_DEPENDENCIES =
      noClasses()
          .that()
          .resideInAnyPackage(PURE_PACKAGES)
          .should()
          .dependOnClassesThat()
          .belongToAnyOf(Clock.class, Random.class)
          .orShould()
          .callMethod(Instant.class, "now")
          .orShould()
          .callMethod(System.class, "currentTimeMillis")
          .because("a repeated command must lead to the same decision");
}
