// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.connectivity;

import io.selvedge.cli.support.CommandException;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** A group of connectivity checks that {@code --test} can select. */
enum ConnectivityTestKind {
  POD,
  SERVICE,
  DNS,
  MTU,
  ISOLATION,
  POLICY;

  /** Returns the tests with the given names, or all tests if there are no names. */
  static Set<ConnectivityTestKind> parse(List<String> names) {
    var tests = EnumSet.allOf(ConnectivityTestKind.class);
    for (var name : names) {
      if (tests.stream().noneMatch(test -> test.toString().equals(name))) {
        throw CommandException.usage(
            "unknown test '%s' in --test: use any of %s".formatted(name, tests));
      }
    }
    tests.removeIf(test -> !names.isEmpty() && !names.contains(test.toString()));
    return tests;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
