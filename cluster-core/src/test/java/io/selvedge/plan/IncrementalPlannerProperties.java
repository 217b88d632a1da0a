// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Payload;
import io.selvedge.model.Role;
import io.selvedge.model.Scope;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.FilterResource.Pair;
import io.selvedge.replication.record.DecodedRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

/**
 * Tests that an incrementally updated plan always equals the plan computed from scratch.
 */
class IncrementalPlannerProperties {
    private static final int NODES = 7;
    private static final int CHANGES = 25;

    private static List<DecodedRecord> fabric() {
        var shapes = new ArrayList<NodeShape>();
        for (int i = 1; i < NODES; i++) {
            var attachment = i % 2 == 0 ? Attachment.NATED : Attachment.PUBLIC;
            shapes.add(new NodeShape(i, "plant-" + i % 3, attachment));
        }
        return Fabrics.of(
                shapes,
                Map.of("line-0", List.of(1, 2, 3, 4), "line-1", List.of(3, 4, 5)),
                Map.of(1, List.of(5, 6), 5, List.of(1), 6, List.of(1)));
    }

    @Property(tries = 150)
    void equalsThePlanMadeAnew(@ForAll long seed, @ForAll @IntRange(max = NODES - 1) int node) {
        var changing = new Changing(fabric(), NODES, seed);
        var standing = new IncrementalPlanner(Fabrics.subject(node), Fabrics.DEFAULTS);
        var view = Fabrics.view(changing.statements());
        for (int i = 0; i < CHANGES; i++) {
            assertThat(standing.next(view)).isEqualTo(Fabrics.plan(node, view));
            view = view.update(changing.change());
        }
    }

    @Property(tries = 50)
    void whatWasPlannedBeforeStaysAsItWas(@ForAll long seed) {
        var changing = new Changing(fabric(), NODES, seed);
        var standing = new IncrementalPlanner(Fabrics.subject(0), Fabrics.DEFAULTS);
        var view = Fabrics.view(changing.statements());
        var before = standing.next(view);
        for (int i = 0; i < CHANGES; i++) {
            view = view.update(changing.change());
            standing.next(view);
        }
        assertThat(before).isEqualTo(Fabrics.plan(0, Fabrics.view(fabric())));
    }

    @Test
    void aChangeAtAStrangerLeavesThePlan() {
        var all = fabric();
        var standing = new IncrementalPlanner(Fabrics.subject(1), Fabrics.DEFAULTS);
        var before = standing.next(Fabrics.view(all));
        var without = new ArrayList<>(all);
        boolean removed =
                without.removeIf(each ->
                        each.payload() instanceof Payload.Observation
                                && each.header().subject().equals(Fabrics.subject(3)));
        assertThat(removed).isTrue();
        var other = new IncrementalPlanner(Fabrics.subject(6), Fabrics.DEFAULTS);
        var ofOther = other.next(Fabrics.view(all));
        assertThat(other.next(Fabrics.view(without))).as("the changed node is not a peer").isSameAs(ofOther);
        assertThat(standing.next(Fabrics.view(without))).as("the changed node is in the same Community").isNotEqualTo(before);
    }

    @Test
    void allHoldEveryConnectorAndGoOnWithoutOneThatEnds() {
        var all = new ArrayList<>(fabric());
        all.replaceAll(IncrementalPlannerProperties::withNodeOneAsConnector);
        var view = Fabrics.view(all);
        var connector = new IncrementalPlanner(Fabrics.subject(1), Fabrics.DEFAULTS);
        var edge = new IncrementalPlanner(Fabrics.subject(3), Fabrics.DEFAULTS);
        assertThat(connector.next(view).peers()).hasSize(NODES - 1);
        assertThat(edge.next(view).peers()).containsKeys(Fabrics.subject(0), Fabrics.subject(1));
        var after = view.update(Map.of(new Scope.OfNode(Fabrics.subject(0)), List.of()));
        assertThat(connector.next(after).peers()).hasSize(NODES - 2);
        assertThat(connector.next(after)).isEqualTo(Fabrics.plan(1, after));
        assertThat(edge.next(after).peers()).containsKey(Fabrics.subject(1));
        assertThat(edge.next(after)).isEqualTo(Fabrics.plan(3, after));
    }

    @Test
    void i4_aHubPacesAllButThoseThatHoldTheAuthority() {
        var hub = new IncrementalPlanner(Fabrics.subject(0), Fabrics.DEFAULTS);
        var standby = Fabrics.withConnector(2, fabric());
        var two = new ArrayList<>(Fabrics.withRoles(1, List.of(Role.CLOUD), standby));

        assertThat(unpaced(hub.next(Fabrics.view(standby)))).containsExactly(0);
        assertThat(unpaced(hub.next(Fabrics.view(two)))).containsExactly(0, 1);
        assertThat(unpaced(Fabrics.plan(2, Fabrics.view(two)))).containsExactly(0, 1, 2);
        assertThat(unpaced(Fabrics.plan(3, Fabrics.view(two)))).as("an edge").isEmpty();
        two.add(Fabrics.revocation(1));
        assertThat(unpaced(hub.next(Fabrics.view(two)))).containsExactly(0);
    }

    private static List<Integer> unpaced(Plan plan) {
        var skeleton =
                (FilterResource.Skeleton)
                        plan.filter().tailMap("skeleton").firstEntry().getValue().resource();
        return IntStream.range(0, NODES)
                .filter(node -> skeleton.unpaced().contains(Fabrics.fabricAddress(node)))
                .boxed()
                .toList();
    }

    private static DecodedRecord withNodeOneAsConnector(DecodedRecord said) {
        return switch (said.payload()) {
            case Payload.FabricSettings says ->
                    new DecodedRecord(
                            said.header(),
                            new Payload.FabricSettings(
                                    says.cluster(),
                                    says.clusterCidrs(),
                                    says.serviceCidrs(),
                                    says.fabricCidr(),
                                    new TreeMap<>(
                                            Map.of(
                                                    Fabrics.subject(0),
                                                    List.of(Fabrics.underlay(0)),
                                                    Fabrics.subject(1),
                                                    List.of(Fabrics.underlay(1)))),
                                    says.mtu()));
            case Payload.NodeGrant says when said.header().subject().equals(Fabrics.subject(1)) ->
                    new DecodedRecord(
                            said.header(),
                            new Payload.NodeGrant(
                                    says.name(),
                                    new TreeSet<>(List.of(Role.CLOUD, Role.CONNECTOR)),
                                    says.site(),
                                    says.zone(),
                                    says.region(),
                                    says.fabricAddress(),
                                    says.podCidrs(),
                                    says.publicAddresses(),
                                    says.communities(),
                                    says.backbone(),
                                    says.recordKey(),
                                    says.ikeKey()));
            default -> said;
        };
    }

    @Test
    void aConnectorAllowsEachPairOfACommunityOnce() {
        var view = Fabrics.view(fabric());
        var pairs = new HashSet<Pair>();
        Fabrics.plan(0, view)
                .filter()
                .values()
                .forEach(planned -> {
                    if (planned.resource() instanceof Pair pair) {
                        assertThat(pairs.add(pair)).isTrue();
                    }
                });
        // One pair for the connector itself, two for each of the six edges, and two for each of the
        // 6 + 3 - 1 edge pairs that share a Community.
        assertThat(pairs).hasSize(1 + 2 * 6 + 2 * 8);
    }
}
