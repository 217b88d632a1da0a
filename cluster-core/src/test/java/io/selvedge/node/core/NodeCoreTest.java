// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Backoff;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Report;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.model.Version;
import io.selvedge.node.core.NodeEffect.Pass;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.IncrementalPlanner;
import io.selvedge.plan.Plan;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ObservedEndpoint;
import io.selvedge.replication.trust.View;
import io.selvedge.testing.TestKeys;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests the effects that each input produces on node 1, while the membership of its Community changes.
 */
class NodeCoreTest {
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration INTERVAL = Duration.ofSeconds(30);
    private static final List<NodeShape> EDGES =
            List.of(
                    new NodeShape(1, "a", Attachment.NATED),
                    new NodeShape(2, "b", Attachment.PUBLIC),
                    new NodeShape(3, "c", Attachment.PUBLIC));

    private final NodeCore core = core(1);
    private final View alone = view(1);
    private final View pair = view(1, 2);
    private final View three = view(1, 2, 3);

    @Test
    void whatIsBelievedLeadsToAPlanForTheMachine() {
        assertThat(core.on(new NodeInput.Believed(pair)))
                .contains(
                        new NodeEffect.Reconcile(plan(pair), Pass.CHANGE),
                        new NodeEffect.Believe(pair));
        assertThat(core.planned()).isEqualTo(plan(pair));
        assertThat(core.held()).isNull();
    }

    @Test
    void withoutSettingsNothingIsTakenAway() {
        hold(pair);
        var nothing = View.of(List.of(), Fabrics.AUTHORITY);
        assertThat(core.on(new NodeInput.Believed(nothing))).isEmpty();
        assertThat(core.planned()).isEqualTo(plan(pair));
    }

    @Test
    void whatTheMachineHoldsLeadsToPathsAndAnAddress() {
        core.on(new NodeInput.Believed(pair));
        assertThat(core.on(new NodeInput.MachineHolds(plan(pair))))
                .containsExactlyInAnyOrder(
                        new NodeEffect.KeepPaths(plan(pair)),
                        new NodeEffect.Bind(Fabrics.fabricAddress(1)),
                        new NodeEffect.Join(pair),
                        new NodeEffect.LookAfter(INTERVAL));
        assertThat(core.held()).isEqualTo(plan(pair));
    }

    @Test
    void theClusterPlaneHearsOfViewsOnceThereIsAnAddress() {
        assertThat(core.on(new NodeInput.Believed(pair))).doesNotContain(new NodeEffect.Join(pair));
        core.on(new NodeInput.MachineHolds(plan(pair)));
        assertThat(core.on(new NodeInput.Believed(three))).contains(new NodeEffect.Join(three));
    }

    @Test
    void ofPlansThatComeDuringAPassTheLatestWins() {
        core.on(new NodeInput.Believed(alone));
        assertThat(passes(core.on(new NodeInput.Believed(pair)))).isEmpty();
        assertThat(passes(core.on(new NodeInput.Believed(three)))).isEmpty();
        assertThat(passes(core.on(new NodeInput.MachineHolds(plan(alone)))))
                .containsExactly(new NodeEffect.Reconcile(plan(three), Pass.CHANGE));
    }

    @Test
    void whatStandsIsLookedAtEveryIntervalAndADifferenceIsDrift() {
        hold(pair);
        assertThat(core.on(new NodeInput.LookDue()))
                .containsExactly(new NodeEffect.Reconcile(plan(pair), Pass.DRIFT));
        assertThat(core.on(new NodeInput.MachineHolds(plan(pair))))
                .containsExactly(new NodeEffect.LookAfter(INTERVAL));
    }

    @Test
    void failuresAreTriedAgainLaterAndLaterUntilOneSucceeds() {
        core.on(new NodeInput.Believed(pair));
        for (int seconds : new int[] {1, 2, 4, 8, 10, 10}) {
            assertThat(core.on(new NodeInput.MachineFailed()))
                    .containsExactly(new NodeEffect.LookAfter(SECOND.multipliedBy(seconds)));
            assertThat(passes(core.on(new NodeInput.LookDue()))).hasSize(1);
        }
        core.on(new NodeInput.MachineHolds(plan(pair)));
        core.on(new NodeInput.LookDue());
        assertThat(core.on(new NodeInput.MachineFailed()))
                .containsExactly(new NodeEffect.LookAfter(SECOND));
    }

    /**
     * If one IKE daemon fails to start, the tunnels of the other daemon must still be managed.
     */
    @Test
    void whatServesIsUsedWhileAPartFails() {
        core.on(new NodeInput.Believed(pair));
        assertThat(core.on(new NodeInput.MachineHoldsPart(plan(pair))))
                .contains(
                        new NodeEffect.KeepPaths(plan(pair)),
                        new NodeEffect.Bind(Fabrics.fabricAddress(1)),
                        new NodeEffect.LookAfter(SECOND));
        assertThat(core.on(new NodeInput.LookDue()))
                .containsExactly(new NodeEffect.Reconcile(plan(pair), Pass.CHANGE));
        assertThat(core.on(new NodeInput.MachineHolds(plan(pair))))
                .containsExactly(new NodeEffect.LookAfter(INTERVAL));
    }

    /**
     * The failed plan may be partly applied, so a difference was not caused by another program.
     */
    @Test
    void afterAnotherPlanFailedADifferenceIsNoDrift() {
        hold(pair);
        core.on(new NodeInput.Believed(three));
        core.on(new NodeInput.MachineFailed());
        assertThat(passes(core.on(new NodeInput.Believed(pair))))
                .containsExactly(new NodeEffect.Reconcile(plan(pair), Pass.CHANGE));
    }

    @Test
    void aDoubtfulMachineIsLookedAtNowOrAfterThePassThatMayHaveMissedIt() {
        hold(pair);
        assertThat(passes(core.on(new NodeInput.MachineDoubted()))).hasSize(1);
        assertThat(core.on(new NodeInput.MachineDoubted()))
                .containsExactly(new NodeEffect.DoubtPaths());
        assertThat(core.on(new NodeInput.MachineHolds(plan(pair))))
                .containsExactly(new NodeEffect.Reconcile(plan(pair), Pass.DRIFT));
        assertThat(core.on(new NodeInput.MachineHolds(plan(pair))))
                .containsExactly(new NodeEffect.LookAfter(INTERVAL));
    }

    @Test
    void recordsThatLeadToNoPlanLeaveTheLastOne() {
        var bug = new IllegalStateException("planted");
        var planner = new IncrementalPlanner(Fabrics.subject(1), Fabrics.DEFAULTS);
        var fragile =
                new NodeCore(
                        view -> {
                            if (view.equals(three)) {
                                throw bug;
                            }
                            return planner.next(view);
                        },
                        INTERVAL,
                        Backoff.between(SECOND, INTERVAL));
        fragile.on(new NodeInput.Believed(pair));
        assertThat(fragile.on(new NodeInput.Believed(three)))
                .contains(new NodeEffect.Unplanned(bug), new NodeEffect.Believe(three));
        assertThat(fragile.planned()).isEqualTo(plan(pair));
        assertThat(fragile.on(new NodeInput.Believed(alone)))
                .contains(new NodeEffect.Unplanned(null));
        assertThat(fragile.planned()).isEqualTo(plan(alone));
    }

    @Test
    void aPartThatForgotIsReminded() {
        assertThat(core.on(new NodeInput.PartStarted())).isEmpty();
        hold(pair);
        core.on(seen(plan(pair), PeerPath.State.UP));
        assertThat(core.on(new NodeInput.PartStarted()))
                .containsExactlyInAnyOrder(
                        new NodeEffect.KeepPaths(plan(pair)),
                        new NodeEffect.Bind(Fabrics.fabricAddress(1)),
                        new NodeEffect.Believe(pair),
                        reach(Fabrics.subject(2)));
    }

    @Test
    void whoIsNearIsToldWhenItChanges() {
        hold(pair);
        assertThat(core.on(seen(plan(pair), PeerPath.State.UP)))
                .contains(reach(Fabrics.subject(2)));
        assertThat(core.on(seen(plan(pair), PeerPath.State.UP))).isEmpty();
        assertThat(core.on(seen(plan(pair), PeerPath.State.DOWN))).contains(reach());
    }

    @Test
    void aConnectorSaysFromWhereItsPeersCome() {
        var connector = core(0);
        var plan = Fabrics.plan(0, pair);
        connector.on(new NodeInput.Believed(pair));
        var peer = Objects.requireNonNull(plan.peers().get(Fabrics.subject(1)));
        var from = IpAddress.parse("203.0.113.7");
        var association =
                new IkeSa(
                        1,
                        Objects.requireNonNull(peer.connection()).name(),
                        "node1",
                        IkeSa.State.ESTABLISHED,
                        false,
                        Fabrics.underlay(0),
                        from,
                        4500,
                        Duration.ZERO,
                        List.of());
        var observed = new ObservedPaths(List.of(association), List.of(), new TreeSet<>());
        assertThat(connector.on(new NodeInput.PathsSeen(plan, observed, new TreeMap<>())))
                .containsExactly(
                        new NodeEffect.Sight(
                                new TreeMap<>(
                                        Map.of(
                                                Fabrics.subject(1),
                                                new ObservedEndpoint(from, 4500)))));
    }

    @Test
    void changesAreReported() {
        assertThat(notes(core.on(new NodeInput.Believed(pair))))
                .hasAtLeastOneElementOfType(Report.PlanChanged.class);
        assertThat(notes(core.on(new NodeInput.Believed(pair)))).isEmpty();
        core.on(new NodeInput.RelaysProven(Map.of(Fabrics.subject(2), 0L)));
        assertThat(notes(core.on(seen(plan(pair), PeerPath.State.UP))))
                .hasOnlyElementsOfType(Report.Tunnel.class)
                .hasSize(1);
    }

    @Test
    void allThatTheAuthorityPublishedIsSaidAgain() {
        assertThat(core.on(new NodeInput.PublishDue())).isEmpty();
        var old = record("a", 1);
        var other = record("b", 1);
        var latest = record("a", 2);
        for (var news : List.of(old, other, latest)) {
            assertThat(core.on(new NodeInput.Published(List.of(news))))
                    .containsExactly(new NodeEffect.Publish(List.of(news)));
        }
        assertThat(core.on(new NodeInput.PublishDue()))
                .containsExactly(new NodeEffect.Publish(List.of(latest, other)));
    }

    private void hold(View view) {
        core.on(new NodeInput.Believed(view));
        core.on(new NodeInput.MachineHolds(plan(view)));
    }

    private static NodeCore core(int node) {
        return new NodeCore(
                new IncrementalPlanner(Fabrics.subject(node), Fabrics.DEFAULTS)::next,
                INTERVAL,
                Backoff.between(SECOND, Duration.ofSeconds(10)));
    }

    private static View view(Integer... members) {
        return Fabrics.view(Fabrics.of(EDGES, Map.of("line", List.of(members))));
    }

    private static Plan plan(View view) {
        return Fabrics.plan(1, view);
    }

    /**
     * Returns a path observation that contains only node 2, in the given state.
     */
    private static NodeInput seen(Plan plan, PeerPath.State state) {
        var way = state == PeerPath.State.UP ? PeerPath.Way.RELAY : PeerPath.Way.NONE;
        var path =
                new PeerPath("node2", state, way, List.of(), List.of(), 0, PeerPath.Course.PLAIN);
        return new NodeInput.PathsSeen(
                plan,
                new ObservedPaths(List.of(), List.of(), new TreeSet<>()),
                new TreeMap<>(Map.of("node2", path)));
    }

    private static NodeEffect reach(Subject... peers) {
        return new NodeEffect.Reach(new TreeSet<>(List.of(peers)));
    }

    private static Stream<NodeEffect> passes(List<NodeEffect> effects) {
        return effects.stream().filter(NodeEffect.Reconcile.class::isInstance);
    }

    private static List<Report> notes(List<NodeEffect> effects) {
        return effects.stream()
                .filter(NodeEffect.Note.class::isInstance)
                .flatMap(effect -> ((NodeEffect.Note) effect).reports().stream())
                .toList();
    }

    private static SignedRecord record(String community, long sequence) {
        return TestKeys.signer(1)
                .sign(
                        new Subject("beijing", "community:" + community),
                        new Scope.OfCommunity(community),
                        new Version(1, sequence),
                        new Payload.Community(community, new TreeSet<>()));
    }
}
