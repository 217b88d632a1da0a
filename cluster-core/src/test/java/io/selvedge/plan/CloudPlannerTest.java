// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Scope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.trust.View;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests planning when the cloud nodes use another CNI plugin.
 */
class CloudPlannerTest {

    private static final String ROUTE = "edge 10.0.2.0/24 via 10.0.0.0 dev flannel.1 src 10.0.1.1";
    private static final String NOWHERE = "edge 10.0.2.0/24 unreachable";

    private final View view = BesideFlannel.view(2);

    @Test
    void edgesAreBehindWhatLeadsToTheConnectorWhileThatAnswers() {
        var plan = plan(1, view);
        assertThat(BesideFlannel.HOST.routed(plan, Set.of()).ip())
                .containsKey(ROUTE)
                .doesNotContainKey(NOWHERE);
        assertThat(BesideFlannel.HOST.routed(plan, Set.of(IpAddress.parse("10.0.0.1"))).ip())
                .containsKey(NOWHERE)
                .doesNotContainKey(ROUTE);
        assertThat(HostNetwork.UNKNOWN.routed(plan, Set.of()).ip()).containsKey(NOWHERE);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 9})
    void theCloudsOwnPodsAndServicesAreLeftAloneWithAGrantAndWithout(int node) {
        var plan = plan(node, view);
        assertThat(plan.cni()).isEmpty();
        assertThat(plan.ip().keySet()).noneMatch(key -> key.matches("(bridge|probe|route) .*"));
        assertThat(plan.filter().keySet())
                .noneMatch(key -> key.matches("(own|services) .*|cluster 10.0.[01].0/.*"));
    }

    @Test
    void aCloudAgentsTunnelIsForControlAlone() {
        var here =
                Objects.requireNonNull(plan(1, view).peers().firstEntry().getValue().connection());
        var there =
                Objects.requireNonNull(plan(0, view).peers().firstEntry().getValue().connection());
        assertThat(here.remoteSelectors())
                .isEqualTo(there.localSelectors())
                .containsExactly(Cidr.parse("100.71.0.0/16"));
        assertThat(here.localSelectors())
                .isEqualTo(there.remoteSelectors())
                .containsExactly(Fabrics.fabricAddress(1).asCidr());
    }

    @Test
    void anEdgeThatIsClosedToTheCloudIsSoAtEachOfThree() {
        var closed = view.update(BesideFlannel.regranted(2, BesideFlannel.pods(2), true));
        assertThat(plan(2, view).filter()).containsKey("pair 10.0.2.0/24 10.0.0.0/23");
        assertThat(plan(2, closed).filter().keySet())
                .filteredOn(key -> key.startsWith("pair"))
                .containsExactly("pair 10.0.2.0/24 10.0.2.0/24");
        assertThat(plan(0, closed).filter())
                .containsKeys("cluster 10.0.2.0/24", "open 10.0.3.0/24")
                .doesNotContainKey("open 10.0.2.0/24");
        assertThat(BesideFlannel.HOST.routed(plan(1, closed), Set.of()).ip()).containsKey(NOWHERE);
        assertThat(plan(2, closed).relay().keySet())
                .as("the edge keeps its tunnel")
                .isEqualTo(plan(2, view).relay().keySet());
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3})
    void aStandingPlanFollows(int node) {
        var standing = new IncrementalPlanner(Fabrics.subject(node), BesideFlannel.DEFAULTS);
        var now = view;
        for (var change :
                List.of(
                        BesideFlannel.regranted(2, BesideFlannel.pods(7), false),
                        BesideFlannel.regranted(3, BesideFlannel.pods(2), true),
                        Map.<Scope, List<DecodedRecord>>of(
                                new Scope.OfNode(Fabrics.subject(0)), List.of()))) {
            assertThat(standing.next(now)).isSameAs(standing.next(now));
            now = now.update(change);
            assertThat(standing.next(now)).isEqualTo(plan(node, now));
        }
    }

    @Test
    void mergedPrefixesHoldTheSameAddresses() {
        var prefixes =
                Stream.of(
                                "10.0.1.0/24",
                                "10.0.2.0/24",
                                "10.0.3.0/25",
                                "10.0.3.128/25",
                                "10.0.3.130/32",
                                "10.0.4.0/24",
                                "fd00::/24")
                        .map(Cidr::parse)
                        .toList();
        assertThat(Cidr.merged(prefixes))
                .containsExactlyInAnyOrder(
                        prefixes.getFirst(),
                        Cidr.parse("10.0.2.0/23"),
                        Cidr.parse("10.0.4.0/24"),
                        prefixes.getLast());
    }

    private static Plan plan(int node, View view) {
        return Planner.plan(Fabrics.subject(node), view, BesideFlannel.DEFAULTS);
    }
}
