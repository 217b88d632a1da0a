// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.audit.FabricStatus.Tunnel;
import io.selvedge.actors.audit.StatusAssembly.Stood;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class StatusAssemblyTest {
    private final StatusAssembly assembly = new StatusAssembly();

    @Test
    void tunnelsOfTheControlBackboneAreMarked() {
        node("a", "edge", "line", "press");
        node("b", "edge", "press");
        node("c", "edge", "paint");
        node("hub", "connector");
        tunnel("a", "b");
        tunnel("a", "c");
        tunnel("a", "hub");
        tunnel("b", "c"); // left over from a deleted Community; the nodes have not seen the
                          // deletion yet
        assertThat(assembly.at(Instant.EPOCH).tunnels())
                .filteredOn(Tunnel::backbone)
                .extracting(Tunnel::low, Tunnel::high)
                .containsExactly(org.assertj.core.groups.Tuple.tuple("a", "c"));
    }

    @Test
    void aNodeIsThereSinceItHasItsAddressesWhateverIsWantedOfItLater() {
        add(EntityKind.NODE, "a", new Fact.Allotted("100.71.0.1", List.of()));
        var later = Instant.EPOCH.plusSeconds(9);
        assembly.add(
                new Stood(
                        new EntityId(EntityKind.NODE, "a"),
                        later,
                        new Fact.OfNode(
                                "a", List.of("edge"), "", "", "", List.of("line"), List.of())));

        assertThat(assembly.at(later).nodes().getFirst().since()).isEqualTo(Instant.EPOCH);
    }

    private void node(String name, String role, String... communities) {
        var fact =
                new Fact.OfNode(
                        name, List.of(role), "", "", "", List.of(communities), List.of("a"));
        add(EntityKind.NODE, name, fact);
    }

    private void tunnel(String low, String high) {
        var fact = new Fact.TunnelEnd(low, TunnelHealth.ESTABLISHED, "direct");
        add(EntityKind.TUNNEL, low + "|" + high, fact);
    }

    private void add(EntityKind kind, String id, Fact fact) {
        assembly.add(new Stood(new EntityId(kind, id), Instant.EPOCH, fact));
    }
}
