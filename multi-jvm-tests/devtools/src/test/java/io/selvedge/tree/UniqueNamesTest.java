// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.tree;

import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/**
 * Checks that top-level type names are unique across all modules, so that a simple name is never
 * ambiguous.
 */
class UniqueNamesTest {
  @Test
  void topLevelTypeNamesAreUnique() {
    var byName = SourceTree.types().stream().collect(groupingBy(SourceTree::nameOf));
    assertThat(byName).hasSizeGreaterThan(500);
    assertThat(byName.values()).filteredOn(types -> types.size() > 1).isEmpty();
  }
}
