// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.fabric;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.allocation.NodeAddressAllocationTable;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.fabric.FabricState.Initialized;
import io.selvedge.actors.fabric.FabricState.Member;
import io.selvedge.actors.publication.PublishedRecordVersions;
import io.selvedge.model.Cidr;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class FabricInventorySnapshotProperties {
  private static final Initialized EMPTY_FABRIC =
      new Initialized(
          "beijing",
          new NodeAddressAllocationTable(Cidr.parse("100.71.0.0/16")),
          PublishedRecordVersions.EMPTY.inEpoch(1));

  @Property(tries = 200)
  void assemblesCompleteDirectoryFromPagesOfAnySize(
      @ForAll @IntRange(max = 40) int nodes,
      @ForAll @IntRange(max = 20) int services,
      @ForAll @IntRange(min = 1, max = 1_000) int size) {
    var state = state(nodes, services);

    var read = FabricInventorySnapshot.PageQuery.FIRST.of(state, size);
    int pages = 1;
    while (!read.isComplete()) {
      read = read.with(read.next().of(state, size));
      assertThat(++pages).isLessThanOrEqualTo(nodes + services + 1);
    }

    assertThat(read.members()).isEqualTo(state.members());
    assertThat(read.resources()).isEqualTo(state.resources());
  }

  @Example
  void detectsChangesBetweenPages() {
    var before = FabricInventorySnapshot.PageQuery.FIRST.of(state(30, 0), 1_000);

    assertThat(before.sameVersionAs(FabricInventorySnapshot.PageQuery.FIRST.of(state(30, 0), 100)))
        .isTrue();
    assertThat(
            before.sameVersionAs(FabricInventorySnapshot.PageQuery.FIRST.of(state(31, 0), 1_000)))
        .isFalse();
  }

  private static Initialized state(int nodes, int services) {
    var state = EMPTY_FABRIC;
    for (int node = 0; node < nodes; node++) {
      state = state.with("node" + node, new Member("uid-" + node, node % 3 > 0, 1));
    }
    for (int service = 0; service < services; service++) {
      state = state.with(new EntityId(EntityKind.SERVICE, "shop/till" + service));
    }
    return state;
  }
}
