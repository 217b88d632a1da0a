// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.tree;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Checks that packages have only the dependencies that {@code layers.txt} allows, which rules out
 * cycles.
 */
class PackageLayersTest {
  private static final String PROJECT_PREFIX = "io.selvedge.";
  private static final String AKKA = "akka";

  private final Map<String, Set<String>> layers = layers();

  @Test
  void layersDependOnlyOnEarlierLayers() {
    var before = new TreeSet<>(Set.of(AKKA));
    layers.forEach((layer, allowed) -> {
      assertThat(before).as("dependencies of %s", layer).containsAll(allowed);
      before.add(layer);
    });
  }

  @Test
  void packagesHaveOnlyAllowedDependencies() {
    var classes =
        new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .withImportOption(location -> !location.contains("-tests.jar"))
            .importPackages("io.selvedge");
    var found = new TreeSet<String>();
    var violations = new TreeSet<String>();
    for (var type : classes) {
      var layer = layer(type);
      found.add(layer);
      type.getDirectDependenciesFromSelf().stream()
          .map(dependency -> dependency.getTargetClass())
          .filter(target -> isChecked(target))
          .map(target -> layer(target))
          .filter(target -> !target.equals(layer))
          .filter(target -> !layers.getOrDefault(layer, Set.of()).contains(target))
          .forEach(target -> violations.add(type.getName() + " depends on " + target));
    }
    assertThat(violations).isEmpty();
    assertThat(layers.keySet()).containsAll(found);
  }

  private static boolean isChecked(JavaClass target) {
    var name = target.getBaseComponentType().getName();
    return name.startsWith(PROJECT_PREFIX) || name.startsWith("akka.") || name.startsWith("scala.");
  }

  /** Returns the layer of a class. Generated protobuf classes belong to the parent package. */
  private static String layer(JavaClass type) {
    var name = type.getBaseComponentType().getPackageName();
    return name.startsWith(PROJECT_PREFIX)
        ? name.substring(PROJECT_PREFIX.length()).replaceFirst("\\.proto$", "")
        : AKKA;
  }

  private static Map<String, Set<String>> layers() {
    var layers = new LinkedHashMap<String, Set<String>>();
    for (var line : lines()) {
      var rule = line.replaceFirst("#.*", "").strip();
      int colon = rule.indexOf(':');
      if (colon > 0) {
        var allowed = new ArrayList<>(List.of(rule.substring(colon + 1).split(" ")));
        allowed.removeIf(String::isEmpty);
        layers.put(rule.substring(0, colon), new TreeSet<>(allowed));
      }
    }
    return layers;
  }

  private static List<String> lines() {
    try (var in = PackageLayersTest.class.getResourceAsStream("layers.txt")) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
    } catch (IOException unreadable) {
      throw new IllegalStateException(unreadable);
    }
  }
}
