// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.actors.audit.FabricStatus.Tunnel;
import io.selvedge.actors.audit.FabricStatusBuilder.TimestampedFact;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FabricStatusBuilderTest {
  private final FabricStatusBuilder builder = new FabricStatusBuilder();

  @Test
  void marksControlBackboneTunnels() {
    node("a", "edge", "line", "press");
    node("b", "edge", "press");
    node("c", "edge", "paint");
    node("hub", "connector");
    tunnel("a", "b");
    tunnel("a", "c");
    tunnel("a", "hub");
    tunnel("b", "c"); // left over from a deleted Community; the nodes have not seen the
    // deletion yet
    assertThat(builder.at(Instant.EPOCH, Map::of).tunnels())
        .filteredOn(Tunnel::backbone)
        .extracting(Tunnel::low, Tunnel::high)
        .containsExactly(org.assertj.core.groups.Tuple.tuple("a", "c"));
  }

  @Test
  void datesNodeFromAddressAllocationDespiteLaterUpdates() {
    add(EntityKind.NODE, "a", new AuditedStateFact.NodeAllocation("100.71.0.1", List.of()));
    var later = Instant.EPOCH.plusSeconds(9);
    builder.add(
        new TimestampedFact(
            new EntityId(EntityKind.NODE, "a"),
            later,
            new AuditedStateFact.DeclaredNodeAttributes(
                "a", List.of("edge"), "", "", "", List.of("line"), List.of()),
            null));

    assertThat(builder.at(later, Map::of).nodes().getFirst().since()).isEqualTo(Instant.EPOCH);
  }

  @Test
  void takesTheMembersOfALargeCommunityFromTheNodes() {
    node("b", "edge", "fleet");
    node("a", "edge", "fleet", "line");
    node("c", "edge", "line");
    add(EntityKind.COMMUNITY, "fleet", new AuditedStateFact.CommunityDeclaration(List.of()));

    assertThat(builder.at(Instant.EPOCH, Map::of).communities().getFirst().members())
        .containsExactly("a", "b");
  }

  private void node(String name, String role, String... communities) {
    var fact =
        new AuditedStateFact.DeclaredNodeAttributes(
            name, List.of(role), "", "", "", List.of(communities), List.of("a"));
    add(EntityKind.NODE, name, fact);
  }

  private void tunnel(String low, String high) {
    var fact =
        new AuditedStateFact.ReportedTunnelState(low, TunnelHealth.ESTABLISHED, "direct", false);
    add(EntityKind.TUNNEL, low + "|" + high, fact);
  }

  private void add(EntityKind kind, String id, AuditedStateFact fact) {
    builder.add(new TimestampedFact(new EntityId(kind, id), Instant.EPOCH, fact, null));
  }
}
