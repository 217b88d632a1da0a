// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import static io.selvedge.plan.Fabrics.subject;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.IpAddress;
import io.selvedge.model.NatMapping;
import io.selvedge.model.Payload;
import io.selvedge.paths.IkeProbe;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PathAction;
import io.selvedge.paths.PathDecision;
import io.selvedge.paths.StunResult;
import io.selvedge.paths.liveness.ProbeLog;
import io.selvedge.paths.nat.FallbackDetector;
import io.selvedge.paths.nat.HolePuncher;
import io.selvedge.paths.nat.NatDiscovery;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.OverTcp;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.Plan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests NAT traversal between two edges that are each behind a NAT, and the TCP fallback between an edge and its connectors.
 */
class TraversalTest {
    private static final IpAddress OUTSIDE = IpAddress.parse("198.51.100.7");
    private static final NatMapping KEPT = new NatMapping(OUTSIDE, 4500, false);
    private static final NatMapping CHANGED =
            new NatMapping(IpAddress.parse("198.51.100.8"), 14_500, false);
    private static final NatMapping VARIES =
            new NatMapping(IpAddress.parse("198.51.100.9"), 4500, true);

    private final PathLogic logic = new PathLogic(new ProbeLog());

    private static Plan plan(int node, NatMapping... ofFirstAndSecond) {
        var shapes =
                IntStream.of(1, 2, 3)
                        .mapToObj(number ->
                                new NodeShape(
                                        number,
                                        "site" + number,
                                        number == 3 ? Attachment.PUBLIC : Attachment.NATED))
                        .toList();
        var records = new ArrayList<>(Fabrics.of(shapes, Map.of("line", List.of(1, 2, 3))));
        IntStream.range(0, ofFirstAndSecond.length)
                .forEach(i -> records.add(Fabrics.word(i + 1, ofFirstAndSecond[i])));
        return Fabrics.plan(node, Fabrics.view(records));
    }

    private static PeerPlan peer(Plan plan, int number) {
        return Objects.requireNonNull(plan.peers().get(subject(number)));
    }

    private static IkeSa association(Plan plan, int number, IkeSa.State state) {
        var connection = Objects.requireNonNull(peer(plan, number).connection());
        var child =
                new IkeSa.Child(
                        number + 1,
                        connection.localSelectors(),
                        connection.remoteSelectors(),
                        "",
                        "",
                        0,
                        0);
        return new IkeSa(
                number + 1,
                connection.name(),
                connection.remoteId(),
                state,
                true,
                OUTSIDE,
                Fabrics.underlay(number),
                4500,
                Duration.ZERO,
                state == IkeSa.State.ESTABLISHED ? List.of(child) : List.of());
    }

    /**
     * Returns observed paths with established tunnels to the connector and the public edge, plus the given IKE SAs.
     */
    private static ObservedPaths seen(Plan plan, IkeSa... more) {
        return new ObservedPaths(
                List.of(association(plan, 0, IkeSa.State.ESTABLISHED)),
                Stream.concat(
                                Stream.of(association(plan, 3, IkeSa.State.ESTABLISHED)),
                                Stream.of(more))
                        .toList(),
                new TreeSet<>());
    }

    @Test
    void n5_theEndWhosePortIsHarderToForeseeInitiatesAndTwoSymmetricOnesDoNotTry() {
        assertThat(peer(plan(1, VARIES, CHANGED), 2).connection())
                .returns(true, Connection::initiator)
                .returns(14_500, Connection::remotePort)
                .returns(List.of(CHANGED.address()), Connection::remoteAddresses);
        assertThat(peer(plan(2, VARIES, CHANGED), 1).connection())
                .returns(false, Connection::initiator);
        assertThat(peer(plan(2, KEPT, CHANGED), 1).connection())
                .returns(true, Connection::initiator);
        assertThat(peer(plan(1, VARIES, VARIES), 2).connection()).isNull();
        assertThat(peer(plan(1, KEPT), 2).connection()).isNull();
        assertThat(
                        peer(
                                        plan(
                                                2,
                                                new NatMapping(
                                                        Fabrics.pods(3).gateway(), 4500, false),
                                                CHANGED),
                                        1)
                                .connection())
                .as("the mapped address is inside the fabric")
                .isNull();
    }

    @Test
    void n5_twoReflectorsTellWhetherThePortVariesAndAnotherSuchPortIsNoNews() {
        var plan = plan(1);
        assertThat(logic.step(plan, seen(plan), 0).errands().reflectors()).isEmpty();
        long now = NatDiscovery.NEEDED_MILLIS;
        assertThat(ask(plan, now, 4500, 4500)).containsExactly(KEPT);
        assertThat(ask(plan, now + NatDiscovery.AGAIN_MILLIS, 1_001, 1_002))
                .containsExactly(new NatMapping(OUTSIDE, 1_001, true));
        assertThat(ask(plan, now + 2 * NatDiscovery.AGAIN_MILLIS, 2_001, 2_002))
                .containsExactly(new NatMapping(OUTSIDE, 1_001, true));
    }

    private List<Payload> ask(Plan plan, long now, int byConnector, int byEdge) {
        assertThat(logic.step(plan, seen(plan), now).errands().reflectors())
                .containsExactly(Fabrics.underlay(0), Fabrics.underlay(3));
        assertThat(logic.reflected(new StunResult(Fabrics.underlay(9), OUTSIDE, 9))).isFalse();
        assertThat(logic.reflected(new StunResult(Fabrics.underlay(0), OUTSIDE, byConnector)))
                .isFalse();
        assertThat(logic.reflected(new StunResult(Fabrics.underlay(3), OUTSIDE, byEdge))).isTrue();
        return logic.step(plan, seen(plan), now).said();
    }

    @Test
    void n5_theEndThatWaitsSendsEachSecondAndThenSeldom() {
        var plan = plan(1, KEPT, CHANGED);
        var sent =
                LongStream.range(0, 60)
                        .filter(second ->
                                logic.step(plan, seen(plan), second * 1_000)
                                        .errands()
                                        .punches()
                                        .contains(new IkeProbe(CHANGED.address(), 14_500)));
        assertThat(sent)
                .containsExactly(0L, 1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L, 9L, 10L, 25L, 40L, 55L);
    }

    @Test
    void n5_whereNoHoleComesAboutTheInitiatorRestsUntilAMappingChanges() {
        var plan = plan(1, CHANGED, KEPT);
        var trying = seen(plan, association(plan, 2, IkeSa.State.CONNECTING));
        assertThat(logic.step(plan, trying, 0).actions()).isEmpty();
        assertThat(logic.step(plan, trying, HolePuncher.TRY_MILLIS).actions())
                .singleElement()
                .isInstanceOf(PathAction.Terminate.class);
        assertThat(logic.step(plan, seen(plan), HolePuncher.TRY_MILLIS + 5_000).actions())
                .isEmpty();

        var moved = plan(1, new NatMapping(OUTSIDE, 15_500, false), KEPT);
        assertThat(logic.step(moved, seen(moved), HolePuncher.TRY_MILLIS + 6_000).actions())
                .singleElement()
                .isInstanceOf(PathAction.Initiate.class);
    }

    @Test
    void n17_tcpIsTakenOnlyWhereItAnswersAndUdpDoesNotAndIsLeftWhenUdpIsBack() {
        var shapes =
                IntStream.of(1, 2)
                        .mapToObj(
                                number -> new NodeShape(number, "site" + number, Attachment.NATED))
                        .toList();
        var plan =
                Fabrics.plan(
                        1, Fabrics.view(Fabrics.withConnector(2, Fabrics.of(shapes, Map.of()))));
        var door = new IkeProbe(OverTcp.door(peer(plan, 0)), OverTcp.PORT);

        assertThat(knocked(plan, 0, _ -> false).blocked()).as("neither UDP nor TCP responds").isEmpty();
        assertThat(knocked(plan, 10_000, _ -> true).blocked()).as("both UDP and TCP respond").isEmpty();
        var steps = knocked(plan, 20_000, knock -> knock.equals(door) || knock.port() == 500);
        assertThat(steps.blocked()).containsExactly(subject(0));
        assertThat(steps.errands().doors())
                .containsEntry(door, new IkeProbe(Fabrics.underlay(0), 443));

        var byTcp = OverTcp.of(plan, steps.blocked());
        assertThat(peer(byTcp, 0).connection())
                .returns(List.of(door.address()), Connection::remoteAddresses);
        assertThat(knocked(byTcp, 30_000, knock -> knock.port() == 500).blocked())
                .contains(subject(0));
        assertThat(knocked(byTcp, 40_000, _ -> true).blocked()).isEmpty();
    }

    @Test
    void n17_knocksThatWaitedInAStreamDuringACutSayNothingOfUdp() {
        var shapes =
                List.of(
                        new NodeShape(1, "site1", Attachment.NATED),
                        new NodeShape(2, "site2", Attachment.NATED));
        var plan =
                Fabrics.plan(
                        1, Fabrics.view(Fabrics.withConnector(2, Fabrics.of(shapes, Map.of()))));
        var door = new IkeProbe(OverTcp.door(peer(plan, 0)), OverTcp.PORT);
        var _ = knocked(plan, 0, _ -> false);

        IntStream.range(0, 2 * FallbackDetector.REQUIRED_REPLIES)
                .forEach(_ -> logic.answered(door, 9_500));

        var nothing = new ObservedPaths(List.of(), List.of(), new TreeSet<>());
        assertThat(logic.step(plan, nothing, 9_600).blocked()).isEmpty();
    }

    /**
     * Runs ten seconds of IKE probes without any tunnel, and returns the last decision.
     */
    private PathDecision knocked(Plan plan, long from, Predicate<IkeProbe> answers) {
        var nothing = new ObservedPaths(List.of(), List.of(), new TreeSet<>());
        for (long now = from; now < from + 9_000; now += 1_000) {
            for (var knock : logic.step(plan, nothing, now).knocks()) {
                if (answers.test(knock)) {
                    logic.answered(knock, now);
                }
            }
        }
        return logic.step(plan, nothing, from + 9_000);
    }
}
