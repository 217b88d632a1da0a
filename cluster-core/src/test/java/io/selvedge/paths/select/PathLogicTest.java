// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PathAction;
import io.selvedge.paths.PathAction.Initiate;
import io.selvedge.paths.PathAction.Terminate;
import io.selvedge.paths.PathDecision;
import io.selvedge.paths.PeerPath;
import io.selvedge.paths.PeerPath.State;
import io.selvedge.paths.PeerPath.Way;
import io.selvedge.paths.liveness.ProbeLog;
import io.selvedge.paths.sa.OrphanSaCleaner;
import io.selvedge.paths.sa.SaReconciler;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.IpResource;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.Plan;
import io.selvedge.plan.Planned;
import io.selvedge.replication.trust.View;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * Tests the routes and IKE actions that the path logic produces for each event.
 */
class PathLogicTest {
    private static final IpAddress RELAY = Fabrics.fabricAddress(0);
    private static final IpAddress PEER = Fabrics.fabricAddress(2);

    /**
     * Node 1 is behind NAT and node 2 is public, so node 1 initiates the tunnels to both node 2 and the connector.
     */
    private static final View VIEW =
            Fabrics.view(
                    Fabrics.of(
                            List.of(
                                    new NodeShape(1, "a", Attachment.NATED),
                                    new NodeShape(2, "b", Attachment.PUBLIC)),
                            Map.of("line", List.of(1, 2))));

    private final Plan plan = Fabrics.plan(1, VIEW);

    private final ProbeLog probes = new ProbeLog();
    private final PathLogic logic = new PathLogic(probes);
    private final List<IkeSa> relay = List.of(up(1, connection(0)));
    private final List<IkeSa> direct = List.of(up(2, connection(2)));

    @Test
    void initiatesWhatIsPlannedAndMissing() {
        assertThat(actions(List.of(), List.of(), 0))
                .extracting(action -> ((Initiate) action).connection())
                .containsExactlyInAnyOrder(connection(0), connection(2));
    }

    @Test
    void waitsBeforeInitiatingAgain() {
        assertThat(actions(List.of(), List.of(), 0)).hasSize(2);
        assertThat(actions(List.of(), List.of(), 500)).isEmpty();
        assertThat(actions(List.of(), List.of(), 1_000)).hasSize(2);
        assertThat(actions(List.of(), List.of(), 2_000)).isEmpty();
    }

    @Test
    void aPeerThatKnowsOfItsTunnelLaterIsNotKeptWaitingMuchLonger() {
        var tries = new ArrayList<Long>();
        for (long millis = 0; millis < 600_000; millis += 100) {
            if (actions(relay, List.of(), millis).stream()
                    .anyMatch(a -> a.connectionName().startsWith("node2"))) {
                tries.add(millis);
            }
        }
        for (int i = 1; i < tries.size(); i++) {
            long before = tries.get(i - 1);
            assertThat(tries.get(i) - before)
                    .isBetween(1_000L, Math.min(1_200 + before / 7, 30_100));
        }
        assertThat(tries).hasSizeLessThan(50);
    }

    @Test
    void triesTheConnectorAgainSoonHoweverLongItIsGone() {
        int tries = 0;
        for (int millis = 0; millis < 60_000; millis += 500) {
            tries +=
                    (int)
                            actions(List.of(), direct, millis).stream()
                                    .filter(a -> a.connectionName().startsWith("node0"))
                                    .count();
        }
        assertThat(tries).isGreaterThanOrEqualTo(29);
    }

    @Test
    void aDirectPathCarriesOnlyWhenProbesThroughItAreAnswered() {
        assertThat(toPeers(step(direct, none(), 0))).isEmpty();
        assertThat(way()).isEqualTo(Way.RELAY);
        probes.answered(PEER, 100);
        assertThat(toPeers(step(direct, none(), 100))).isEmpty();
        probes.answered(PEER, 300);
        assertThat(toPeers(step(direct, none(), 300))).containsOnlyKeys(routes());
        assertThat(way()).isEqualTo(Way.DIRECT);
    }

    /**
     * The daemon's own routing table may be flushed, or the rule that selects it may be deleted.
     */
    @Test
    void packetsToTheConnectorGoByARouteOfOursWhileItsTunnelStands() {
        var toConnector = peer(0).routes().stream().map(IpResource::key).toList();
        assertThat(toConnector).isNotEmpty();
        assertThat(step(direct, none(), 0).routes().keySet()).containsAll(toConnector);
        var cutOff = logic.step(plan, new ObservedPaths(List.of(), direct, none()), 100);
        assertThat(cutOff.routes().keySet()).doesNotContainAnyElementsOf(toConnector);
    }

    /**
     * The intent has changed and only one end has received the change. The other end needs the tunnel to receive it.
     */
    @Test
    void aPeerWhosePlanIsAnotherIsReachedByWhatBothWant() {
        var former = other(1, "node0-" + keys(0) + "0123456789abcdef");
        for (var tunnel : List.of(former, part(1, connection(0)))) {
            logic.step(plan, new ObservedPaths(List.of(tunnel), List.of(), none()), 0);
            assertThat(path(0))
                    .returns(Way.DIRECT, PeerPath::way)
                    .returns(State.UP, PeerPath::state);
        }
    }

    @Test
    void aDirectTunnelByAnotherPlanCarriesWhatBothWantOnceItAnswers() {
        var apart = List.of(part(2, connection(2)));
        logic.step(plan, new ObservedPaths(List.of(), apart, none()), 0);
        assertThat(path(2).state()).isNotEqualTo(State.UP);
        probes.answered(PEER, 100);
        probes.answered(PEER, 300);
        var steps = logic.step(plan, new ObservedPaths(List.of(), apart, none()), 300);
        assertThat(steps.routes().keySet())
                .contains("path " + PEER + "/32 dev ipsec1 src " + Fabrics.fabricAddress(1))
                .noneMatch(route -> route.startsWith("path 10."));
        assertThat(path(2).state()).isEqualTo(State.UP);
    }

    @Test
    void whatCarriesAPartIsBegunAnewWithGrowingPauses() {
        var ends = new ArrayList<Integer>();
        for (int second = 0; second < 100; second++) {
            var actions = actions(List.of(part(1, connection(0))), direct, second * 1_000L);
            if (!actions.isEmpty()) {
                assertEnds(actions, 1);
                ends.add(second);
            }
        }
        assertThat(ends).containsExactly(5, 15, 35, 65, 95);
    }

    private PeerPath path(int peer) {
        return Objects.requireNonNull(logic.paths().get("node" + peer));
    }

    /**
     * Without the probe route, the tunnel could never be verified.
     */
    @Test
    void aDirectTunnelIsProbedAsSoonAsItStands() {
        var probed =
                new IpResource.ProbeRoute(
                        PEER, "ipsec1", Objects.requireNonNull(plan.ownAddress()));
        assertThat(step(direct, none(), 0).routes()).containsKey(probed.key());
        assertThat(step(List.of(), none(), 100).routes()).doesNotContainKey(probed.key());
    }

    @Test
    void aPathThatTakesOnlySmallPacketsStays() {
        probes.answered(PEER, 0);
        var full = step(direct, routes(), 0);
        assertThat(toPeers(full)).containsOnlyKeys(routes());
        logic.limit(PEER, 1280);
        var limited = toPeers(step(direct, routes(), 100));
        assertThat(limited.keySet()).isNotEmpty().allMatch(key -> key.endsWith(" mtu 1280"));
        logic.limit(PEER, 0);
        assertThat(toPeers(step(direct, new TreeSet<>(limited.keySet()), 60_000)))
                .containsOnlyKeys(routes());
    }

    @Test
    void answersOfAnEarlierTunnelProveNothing() {
        probes.answered(PEER, 100);
        probes.answered(PEER, 300);
        assertThat(toPeers(step(List.of(), none(), 300))).isEmpty();
        assertThat(toPeers(step(direct, none(), 400))).isEmpty();
    }

    @Test
    void doesNothingWhenAllStands() {
        probes.answered(PEER, 0);
        var steps = step(direct, routes(), 0);
        assertThat(toPeers(steps)).containsOnlyKeys(routes());
        assertThat(steps.actions()).isEmpty();
    }

    @Test
    void aNodeThatStartsAnewKeepsThePathsThatCarry() {
        assertThat(toPeers(step(direct, routes(), 0))).containsOnlyKeys(routes());
        assertThat(toPeers(step(direct, routes(), 60_000))).containsOnlyKeys(routes());
    }

    @Test
    void leavesASilentDirectPathWhileTheRelayAnswers() {
        probes.answered(RELAY, 0);
        assertThat(step(direct, routes(), 0).left()).isEmpty();
        var steps = relayAnswers(ProbeLog.MISSES);
        assertThat(steps.left()).containsOnlyKeys("node2");
        assertThat(toPeers(steps)).isEmpty();
        assertThat(steps.actions()).as("the tunnel stays established").isEmpty();
        assertThat(way()).isEqualTo(Way.RELAY);
    }

    @Test
    void aPathThatNobodyHasAskedYetIsNotSilent() {
        step(direct, routes(), 0);
        probes.answered(PEER, 0);
        probes.timedOut(PEER);
        for (int i = 0; i < ProbeLog.MISSES_UNTOLD; i++) {
            probes.answered(RELAY, i * 80L);
            assertThat(step(direct, routes(), i * 80L).left()).isEmpty();
        }
        probes.timedOut(PEER);
        assertThat(step(direct, routes(), 1_600).left()).containsOnlyKeys("node2");
    }

    @Test
    void aPathWhoseProbesNobodyTellsOfIsLeftLater() {
        step(direct, routes(), 0);
        for (int i = 0; i < ProbeLog.MISSES_UNTOLD; i++) {
            probes.answered(RELAY, i * 80L);
            step(direct, routes(), i * 80L);
        }
        probes.answered(RELAY, 1_600);
        assertThat(step(direct, routes(), 1_600).left()).containsOnlyKeys("node2");
    }

    @Test
    void anAnswerIsNewsOnlyWhileItMayChangeAPath() {
        step(direct, none(), 0);
        assertThat(logic.isNews(plan, PEER, 0)).as("the reply verifies the path").isTrue();
        probes.answered(PEER, 100);
        probes.answered(PEER, 300);
        step(direct, none(), 300);
        assertThat(logic.isNews(plan, PEER, 500)).as("the path is already healthy").isFalse();

        for (int i = 0; i < ProbeLog.MISSES; i++) {
            probes.answered(RELAY, 600 + i);
            assertThat(logic.isNews(plan, RELAY, 600 + i))
                    .as("reply %d from the relay while the peer is unresponsive", i)
                    .isEqualTo(i >= PathLogic.LATE);
        }
        probes.answered(PEER, 700);
        assertThat(logic.isNews(plan, RELAY, 700)).as("the relay and the peer both respond").isFalse();
    }

    @Test
    void aPathThatWasLeftHasToProveItselfLonger() {
        probes.answered(RELAY, 0);
        step(direct, routes(), 0);
        relayAnswers(ProbeLog.MISSES);
        for (int i = 1; i < PathStateMachine.REQUIRED_REPLIES_IN_HOLD_DOWN; i++) {
            probes.answered(PEER, 1_000 + i * 200L);
            assertThat(toPeers(step(direct, none(), 1_000 + i * 200L))).isEmpty();
        }
        probes.answered(PEER, 4_000);
        assertThat(toPeers(step(direct, none(), 4_000))).isNotEmpty();
    }

    @Test
    void staysOnADirectPathThatAnswersNowAndThen() {
        for (int round = 0; round < 10; round++) {
            probes.answered(PEER, round * 600L);
            assertThat(relayAnswers(ProbeLog.MISSES - 1).left()).isEmpty();
        }
    }

    @Test
    void keepsADeadDirectPathWhenTheRelayIsDeadToo() {
        probes.answered(PEER, 0);
        probes.answered(RELAY, 0);
        for (int millis = 0; millis < 60_000; millis += 200) {
            assertThat(toPeers(step(direct, routes(), millis))).isNotEmpty();
        }
    }

    @Test
    void leavesAPathWhoseTunnelIsGone() {
        var steps = step(List.of(), routes(), 0);
        assertThat(toPeers(steps)).isEmpty();
        assertThat(steps.left()).containsOnlyKeys("node2");
    }

    @Test
    void endsWhatIsNoLongerPlanned() {
        var stranger = other(7, "node9-0123456789abcdef01234567");
        var foreign = other(8, "vpn-to-somewhere");
        assertThat(actions(relay, List.of(direct.getFirst(), stranger, foreign), 0))
                .singleElement()
                .isInstanceOfSatisfying(
                        Terminate.class, end -> assertThat(end.association()).isEqualTo(7));
    }

    @Test
    void aPredecessorStaysUntilItsSuccessorIsProvenToCarry() {
        var old = former(3);
        var silent = List.of(old, up(4, connection(2), 0));
        var heard = List.of(old, up(4, connection(2), 1));
        assertThat(actions(relay, List.of(old), 0)).singleElement().isInstanceOf(Initiate.class);
        assertThat(actions(relay, silent, 100)).as("the new SA is established only at this end").isEmpty();
        probes.answered(PEER, 200);
        probes.answered(PEER, 400);
        assertThat(actions(relay, silent, 400)).as("the replies came through the old SA").isEmpty();
        assertThat(actions(relay, heard, 2_000)).as("the replies are too old").isEmpty();
        probes.answered(PEER, 2_200);
        assertEnds(actions(relay, heard, 2_200), 3);
    }

    @Test
    void aConnectorsPredecessorStaysUntilItsSuccessorIsHeardOf() {
        var old = other(3, "node0-" + keys(0) + "0123456789abcdef");
        assertThat(actions(List.of(old, up(4, connection(0), 0)), direct, 0)).isEmpty();
        assertEnds(actions(List.of(old, up(4, connection(0), 1)), direct, 100), 3);
    }

    @Test
    void answersThatCameByThePredecessorMoveNoRoute() {
        step(List.of(former(3)), none(), 0);
        probes.answered(PEER, 100);
        probes.answered(PEER, 300);
        assertThat(toPeers(step(List.of(former(3)), none(), 300))).isEmpty();
        var both = List.of(former(3), up(4, connection(2), 0));
        assertThat(toPeers(step(both, none(), 400))).isEmpty();
        probes.answered(PEER, 500);
        probes.answered(PEER, 700);
        assertThat(toPeers(step(both, none(), 700))).isEmpty();
        var heard = List.of(former(3), up(4, connection(2), 1));
        assertThat(toPeers(step(heard, none(), 800))).containsOnlyKeys(routes());
    }

    @Test
    void whatThePredecessorCarriesItCarriesOn() {
        var first = new TreeSet<>(List.of(routes().first()));
        assertThat(routes()).hasSizeGreaterThan(1);
        assertThat(toPeers(step(List.of(former(3)), first, 0))).containsOnlyKeys(first);
        assertThat(way()).as("the remaining prefixes use the relay").isEqualTo(Way.RELAY);
        logic.step(plan, new ObservedPaths(List.of(), List.of(former(3)), first), 100);
        assertThat(way()).as("no relay is available").isEqualTo(Way.DIRECT);
    }

    @Test
    void whatRestsOnAKeyThatCountsNoMoreEndsAtOnce() {
        var old = other(3, "node2-0123456789abcdef01234567");
        assertThat(keys(2)).isNotEqualTo("01234567");
        assertThat(actions(relay, List.of(old), 0))
                .hasSize(2)
                .filteredOn(Terminate.class::isInstance)
                .singleElement()
                .isInstanceOfSatisfying(
                        Terminate.class, end -> assertThat(end.association()).isEqualTo(3));
    }

    /**
     * This happens when an intent change is reverted immediately. The peer sends through the newer SA, which shadows the planned SA.
     */
    @Test
    void whatIsPlannedAgainIsBegunAnewBeforeWhatHidesItEnds() {
        assertEnds(actions(relay, List.of(up(2, connection(2), 0), former(3)), 0), 2);
        assertThat(actions(relay, List.of(former(3)), 100))
                .singleElement()
                .isInstanceOf(Initiate.class);
        var anew = List.of(former(3), up(4, connection(2), 1));
        assertThat(actions(relay, anew, 300)).isEmpty();
        probes.answered(PEER, 400);
        probes.answered(PEER, 500);
        assertEnds(actions(relay, anew, 500), 3);
    }

    /**
     * The SA was initiated for an earlier plan, and its response arrived after the planned SA had been established.
     */
    @Test
    void whatIsBegunFirstMayHideWhatStandsFirst() {
        var late = with(former(1), 9);
        assertEnds(actions(relay, List.of(late, up(2, connection(2), 0)), 0), 2);
    }

    /**
     * The shadowing SA is a backbone tunnel that was initiated before the Community was known, and whose response arrived late.
     */
    @Test
    void whatIsHiddenInPartStaysForTheRestGoesByIt() {
        var nodes = part(1, connection(2)).children().getFirst().remote();
        var late = with(association(1, former(1).connection(), connection(2), nodes, 1), 9);
        var both = List.of(late, up(2, connection(2)));

        assertThat(actions(relay, both, 0)).isEmpty();
        assertEnds(actions(relay, both, OrphanSaCleaner.AGREEMENT_MILLIS), 1);
    }

    @Test
    void nobodyLeavesTheRelayWhileWhatWouldHideThePathStillConnects() {
        var like = former(1);
        var late =
                new IkeSa(
                        1,
                        like.connection(),
                        like.remoteId(),
                        IkeSa.State.CONNECTING,
                        true,
                        like.localAddress(),
                        like.remoteAddress(),
                        like.remotePort(),
                        like.age(),
                        List.of());
        var both = List.of(late, up(2, connection(2)));
        var probed = new IpResource.ProbeRoute(PEER, "ipsec1", Fabrics.fabricAddress(1)).key();
        assertThat(step(both, none(), 0).routes()).doesNotContainKey(probed);
        assertThat(step(both, routes(), 0).routes()).as("a path that is already in use").containsKey(probed);
        assertEnds(actions(relay, both, OrphanSaCleaner.AGREEMENT_MILLIS), 1);
        assertThat(step(direct, none(), 3_100).routes()).containsKey(probed);
    }

    private static IkeSa with(IkeSa tunnel, long child) {
        var of = tunnel.children().getFirst();
        var other = new IkeSa.Child(child + 100, of.local(), of.remote(), "c0", "c1", 90, 0);
        return new IkeSa(
                tunnel.id(),
                tunnel.connection(),
                tunnel.remoteId(),
                tunnel.state(),
                tunnel.initiator(),
                tunnel.localAddress(),
                tunnel.remoteAddress(),
                tunnel.remotePort(),
                tunnel.age(),
                List.of(other));
    }

    /**
     * The peer may have no matching SA. Otherwise it would have initiated the shadowed connection again.
     */
    @Test
    void whoDoesNotInitiateEndsWhatHidesThePlannedOneLater() {
        var peers = Fabrics.plan(2, VIEW);
        var peer = Objects.requireNonNull(peers.peers().get(Fabrics.subject(1)));
        var planned = Objects.requireNonNull(peer.connection());
        assertThat(planned.initiator()).isFalse();
        var other = planned.name().substring(0, planned.name().length() - 16) + "0123456789abcdef";
        var like = planned.remoteSelectors();
        var tunnels =
                List.of(
                        association(3, planned.name(), planned, like, 1),
                        association(4, other, planned, like, 0));
        var seen = new ObservedPaths(List.of(), tunnels, none());
        var first = logic.step(peers, seen, 0);
        assertThat(ends(first)).isEmpty();
        assertThat(first.actions())
                .as("the peer's traffic is moved to the planned SA first")
                .anyMatch(
                        action -> action instanceof PathAction.Prefer keys && keys.child() == 103);
        assertThat(logic.step(peers, seen, 1_000).actions())
                .noneMatch(PathAction.Prefer.class::isInstance);
        assertEnds(ends(logic.step(peers, seen, OrphanSaCleaner.AGREEMENT_MILLIS)), 4);
    }

    @Test
    void foldsDuplicatesThatStayAndAreHeardOf() {
        assertThat(actions(relay, twice(1), 0)).isEmpty();
        assertThat(actions(relay, twice(0), SaReconciler.DUPLICATE_MILLIS)).isEmpty();
        assertEnds(actions(relay, twice(1), SaReconciler.DUPLICATE_MILLIS), 2);
    }

    private List<IkeSa> twice(long in) {
        return List.of(up(2, connection(2), 90), up(5, connection(2), in));
    }

    private static List<PathAction> ends(PathDecision steps) {
        return steps.actions().stream().filter(Terminate.class::isInstance).toList();
    }

    private static void assertEnds(List<PathAction> actions, long association) {
        assertThat(actions)
                .singleElement()
                .isInstanceOfSatisfying(
                        Terminate.class,
                        end -> assertThat(end.association()).isEqualTo(association));
    }

    private PathDecision step(List<IkeSa> tunnels, SortedSet<String> routes, long now) {
        return logic.step(plan, new ObservedPaths(relay, tunnels, routes), now);
    }

    private List<PathAction> actions(List<IkeSa> connectors, List<IkeSa> peers, long now) {
        return logic.step(plan, new ObservedPaths(connectors, peers, none()), now).actions();
    }

    private PathDecision relayAnswers(int times) {
        var steps = step(direct, routes(), 0);
        for (int i = 1; i <= times; i++) {
            probes.answered(RELAY, i * 200L);
            probes.timedOut(PEER);
            steps = step(direct, routes(), i * 200L);
        }
        return steps;
    }

    /**
     * Returns the routes to peers, without the probe routes and without the routes to the connector, which exist as long as its tunnel does.
     */
    private SortedMap<String, Planned<IpResource>> toPeers(PathDecision steps) {
        var routes = new TreeMap<>(steps.routes());
        peer(0).routes().forEach(route -> routes.remove(route.key()));
        routes.keySet().removeIf(key -> key.startsWith("probed "));
        return routes;
    }

    private Way way() {
        return Objects.requireNonNull(logic.paths().get("node2")).way();
    }

    private static SortedSet<String> none() {
        return new TreeSet<>();
    }

    private SortedSet<String> routes() {
        var keys = new TreeSet<String>();
        peer(2).routes().forEach(route -> keys.add(route.key()));
        return keys;
    }

    private PeerPlan peer(int node) {
        return Objects.requireNonNull(plan.peers().get(Fabrics.subject(node)));
    }

    private Connection connection(int node) {
        return Objects.requireNonNull(peer(node).connection());
    }

    private static IkeSa up(long id, Connection connection) {
        return up(id, connection, 1);
    }

    private static IkeSa up(long id, Connection connection, long in) {
        return association(id, connection.name(), connection, connection.remoteSelectors(), in);
    }

    /**
     * Returns an IKE SA with a peer whose plan differs. The SA covers only the fabric addresses of the nodes.
     */
    private static IkeSa part(long id, Connection connection) {
        var nodes = new TreeSet<Cidr>();
        connection.remoteSelectors().stream()
                .filter(cidr -> cidr.contains(RELAY) || cidr.contains(PEER))
                .forEach(nodes::add);
        return association(id, connection.name(), connection, nodes, 1);
    }

    /**
     * Returns an IKE SA with node 2 that belongs to a previously planned connection.
     */
    private IkeSa former(long id) {
        return other(id, "node2-" + keys(2) + "0123456789abcdef");
    }

    private IkeSa other(long id, String connection) {
        var like = connection(2);
        return association(id, connection, like, like.remoteSelectors(), 90);
    }

    /**
     * Returns the part of a connection name that is derived from the two keys.
     */
    private String keys(int node) {
        var name = connection(node).name();
        return name.substring("node0-".length(), "node0-".length() + 8);
    }

    private static IkeSa association(
            long id, String connection, Connection like, SortedSet<Cidr> remote, long in) {
        var local = like.localSelectors();
        var child = new IkeSa.Child(id + 100, local, remote, "c0", "c1", in, 0);
        return new IkeSa(
                id,
                connection,
                "any-peer",
                IkeSa.State.ESTABLISHED,
                true,
                IpAddress.parse("192.168.50.2"),
                IpAddress.parse("10.99.2.2"),
                4500,
                Duration.ofSeconds(1),
                List.of(child));
    }
}
