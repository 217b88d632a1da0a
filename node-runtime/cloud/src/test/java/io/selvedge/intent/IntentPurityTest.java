// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import java.time.Clock;
import java.time.Instant;
import java.util.Random;

/** Checks that the assembly of intent is a pure function. The subpackages perform all I/O. */
@AnalyzeClasses(
    packages = "io.selvedge.intent",
    importOptions = ImportOption.DoNotIncludeTests.class)
class IntentPurityTest {
  @ArchTest
  static final ArchRule USES_NO_AKKA_AND_NO_IO =
      noClasses()
          .that()
          .resideInAPackage("io.selvedge.intent")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(
              "akka..",
              "scala..",
              "io.fabric8..",
              "java.io..",
              "java.net..",
              "java.nio.file..",
              "java.util.concurrent..");

  @ArchTest
  static final ArchRule USES_NO_CLOCK_AND_NO_RANDOMNESS =
      noClasses()
          .that()
          .resideInAPackage("io.selvedge.intent")
          .should()
          .dependOnClassesThat()
          .belongToAnyOf(Clock.class, Random.class)
          .orShould()
          .callMethod(Instant.class, "now")
          .orShould()
          .callMethod(System.class, "currentTimeMillis");
}
