// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.syntax.elements.GivenClassesConjunction;
import io.selvedge.model.IpAddress;
import java.io.Serializable;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Instant;
import java.util.Random;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Checks that the pure packages use no Akka, I/O, clocks, randomness or threads, and that their
 * dependencies point in one direction.
 */
@AnalyzeClasses(packages = "io.selvedge", importOptions = ImportOption.DoNotIncludeTests.class)
class LayersTest {
  private static final String MODEL = "io.selvedge.model..";
  private static final String WIRE = "io.selvedge.wire..";
  private static final String REPLICATION = "io.selvedge.replication..";
  private static final String PLAN = "io.selvedge.plan..";
  private static final String PATHS = "io.selvedge.paths..";
  private static final String REPORT = "io.selvedge.report..";
  private static final String NODE_CORE = "io.selvedge.node.core..";
  private static final String PROTO = "io.selvedge.wire.proto..";

  @ArchTest
  static final ArchRule PURE_PACKAGES_DO_NOT_USE_AKKA =
      pure()
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("akka..", "scala..")
          .because("the same logic must run both inside actors and in the simulator");

  @ArchTest
  static final ArchRule PURE_PACKAGES_DO_NO_IO =
      pure()
          .should()
          .dependOnClassesThat(
              resideInAnyPackage("java.io..", "java.nio.file..", "java.nio.channels..")
                  .and(not(type(Serializable.class))))
          .because(
              "the pure packages must run unchanged and deterministically in" + " the simulator");

  @ArchTest
  static final ArchRule PURE_PACKAGES_DO_NOT_USE_NETWORK =
      pure()
          .and(not(type(IpAddress.class)))
          .should()
          .dependOnClassesThat()
          .resideInAPackage("java.net..")
          .because("addresses are model values, and sockets belong to the calling actor");

  @ArchTest
  static final ArchRule ADDRESSES_ARE_LITERALS =
      noClasses()
          .that()
          .areAssignableTo(IpAddress.class)
          .should()
          .dependOnClassesThat(
              resideInAPackage("java.net..")
                  .and(not(type(InetAddress.class)))
                  .and(not(type(UnknownHostException.class))))
          .because("IpAddress may use java.net only to parse address literals");

  @ArchTest
  static final ArchRule TIME_IS_AN_ARGUMENT =
      pure()
          .should()
          .dependOnClassesThat(type(Clock.class))
          .orShould()
          .callMethod(Instant.class, "now")
          .orShould()
          .callMethod(System.class, "currentTimeMillis")
          .orShould()
          .callMethod(System.class, "nanoTime")
          .because("a simulated schedule must be reproducible");

  @ArchTest
  static final ArchRule RANDOMNESS_IS_AN_ARGUMENT =
      pure()
          .should()
          .dependOnClassesThat()
          .belongToAnyOf(Random.class, ThreadLocalRandom.class, SecureRandom.class)
          .orShould()
          .callMethod(Math.class, "random")
          .because("the same seed must always produce the same run");

  @ArchTest
  static final ArchRule PURE_PACKAGES_HAVE_NO_THREADS =
      pure()
          .should()
          .dependOnClassesThat(type(Thread.class).or(resideInAPackage("java.util.concurrent..")))
          .because("each object is confined to one thread, which the caller chooses");

  @ArchTest
  static final ArchRule ONLY_WIRE_USES_PROTOBUF =
      noClasses()
          .that()
          .resideOutsideOfPackage(WIRE)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(PROTO, "com.google.protobuf..")
          .because(
              "only the wire package decodes untrusted bytes, and it" + " validates each field");

  @ArchTest
  static final ArchRule MODEL_DEPENDS_ON_NO_OTHER_LAYER =
      noClasses()
          .that()
          .resideInAPackage(MODEL)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(WIRE, REPLICATION, PLAN, PATHS, REPORT, NODE_CORE)
          .because("all other packages build on the model");

  @ArchTest
  static final ArchRule WIRE_DEPENDS_ONLY_ON_MODEL =
      noClasses()
          .that()
          .resideInAPackage(WIRE)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(REPLICATION, PLAN, PATHS, REPORT)
          .because("merging and trust checks belong to the packages that read records");

  @ArchTest
  static final ArchRule REPLICATION_DOES_NOT_DEPEND_ON_PLANNING =
      noClasses()
          .that()
          .resideInAPackage(REPLICATION)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(PLAN, PATHS, REPORT)
          .because("plans are derived from records, never the reverse");

  @ArchTest
  static final ArchRule PLANNING_DOES_NOT_DEPEND_ON_REPORTS =
      noClasses()
          .that()
          .resideInAnyPackage(PLAN, PATHS)
          .should()
          .dependOnClassesThat()
          .resideInAPackage(REPORT)
          .because("reports describe completed actions and must not influence them");

  @ArchTest
  static final ArchRule NO_LAYER_DEPENDS_ON_NODE_CORE =
      noClasses()
          .that()
          .resideInAnyPackage(WIRE, REPLICATION, PLAN, PATHS, REPORT)
          .should()
          .dependOnClassesThat()
          .resideInAPackage(NODE_CORE)
          .because("node.core is the top layer, which connects the other packages");

  private static GivenClassesConjunction pure() {
    return noClasses()
        .that()
        .resideInAnyPackage(MODEL, WIRE, REPLICATION, PLAN, PATHS, REPORT, NODE_CORE)
        .and(not(resideInAPackage(PROTO)));
  }
}
