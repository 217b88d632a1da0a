// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths.select;

import static io.selvedge.plan.Fabrics.subject;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.ActiveConnectors;
import io.selvedge.paths.IkeSa;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PathAction;
import io.selvedge.paths.liveness.ConnectorWatch;
import io.selvedge.paths.liveness.ProbeLog;
import io.selvedge.paths.sa.ConnectorHandover;
import io.selvedge.plan.Connectors;
import io.selvedge.plan.Fabrics;
import io.selvedge.plan.Fabrics.Attachment;
import io.selvedge.plan.Fabrics.NodeShape;
import io.selvedge.plan.Plan;
import io.selvedge.replication.record.DecodedRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConnectorFailoverTest {
    private static final Predicate<String> ALL = Set.of("node0", "node2")::contains;
    private static final int SECOND = 2;

    private final Random random = new Random(7);
    private long now;

    private static List<DecodedRecord> fabric(int... edges) {
        var shapes =
                IntStream.concat(IntStream.of(SECOND), IntStream.of(edges))
                        .mapToObj(
                                number -> new NodeShape(number, "site" + number, Attachment.NATED))
                        .toList();
        return Fabrics.withConnector(SECOND, Fabrics.of(shapes, Map.of()));
    }

    private PlayedEdge settled() {
        var edge = new PlayedEdge(Fabrics.plan(1, Fabrics.view(fabric(1))));
        run(edge, 10_000, ALL, ALL);
        assertThat(edge.takes()).isEqualTo(edge.best());
        var _ = edge.done();
        return edge;
    }

    private void run(
            PlayedEdge edge, long millis, Predicate<String> up, Predicate<String> answers) {
        for (long end = now + millis; now < end; now += PlayedEdge.STEP) {
            edge.step(now, up, answers);
        }
    }

    @Test
    void n7_whileAllAnswerNothingIsDone() {
        var edge = settled();
        run(edge, 600_000, ALL, ALL);
        assertThat(edge.done()).isEmpty();
        assertThat(edge.said())
                .containsExactly(
                        new ActiveConnectors(
                                Connectors.preferred(
                                        subject(1), List.of(subject(0), subject(SECOND)))));
    }

    @Test
    void n7_aSilentConnectorIsLeftWithoutAnyExchange() {
        var edge = settled();
        Predicate<String> other = Predicate.not(edge.best()::equals);
        run(edge, (ConnectorWatch.MISSES + 1) * PlayedEdge.STEP, other, other);

        assertThat(edge.done()).singleElement().isInstanceOf(PathAction.Terminate.class);
        assertThat(edge.takes()).isNotIn(edge.best(), "none");
        assertThat(edge.said())
                .singleElement()
                .matches(said -> said instanceof ActiveConnectors(var held) && held.size() == 1);
    }

    @Test
    void n7_aConnectorThatForwardsNothingIsLeftUntilItDoesAgain() {
        var edge = settled();
        Predicate<String> other = Predicate.not(edge.best()::equals);
        forward(edge, 10_000, ALL);

        forward(edge, 2_500, other);
        assertThat(edge.takes()).isNotIn(edge.best(), "none");

        var count = new AtomicInteger();
        forward(edge, 600_000, other.and(_ -> count.incrementAndGet() % 3 != 0));
        assertThat(edge.done())
                .as("although the other connector loses some probes")
                .noneMatch(PathAction.Widen.class::isInstance)
                .filteredOn(PathAction.Terminate.class::isInstance)
                .hasSize(1);

        forward(edge, 6_000, ALL);
        assertThat(edge.takes()).isEqualTo(edge.best());
    }

    @Test
    void n7_aConnectorThatReturnsAndForwardsNothingIsNotTakenBack() {
        var edge = settled();
        Predicate<String> other = Predicate.not(edge.best()::equals);
        run(edge, 1_000, other, other);

        forward(edge, 60_000, other);

        assertThat(edge.done())
                .anyMatch(PathAction.Initiate.class::isInstance)
                .noneMatch(PathAction.Widen.class::isInstance);
    }

    @Test
    void n7_aFirewallOfTheEdgeCondemnsNobody() {
        var edge = settled();
        forward(edge, 10_000, ALL);
        forward(edge, 60_000, _ -> false);
        edge.probePods(now, edge.best()::equals);
        run(edge, 2_000, ALL, ALL);

        assertThat(edge.done()).isEmpty();
    }

    @Test
    void n7_aConnectorThatForwardsNothingIsBetterThanNone() {
        var edge = settled();
        forward(edge, 20_000, Predicate.not(edge.best()::equals));
        assertThat(edge.takes()).isNotEqualTo(edge.best());

        run(edge, 10_000, edge.best()::equals, edge.best()::equals);

        assertThat(edge.takes()).isEqualTo(edge.best());
    }

    @Test
    void n7_aConnectorThatForwardsNowAndThenIsNotTakenBack() {
        var edge = settled();
        Predicate<String> other = Predicate.not(edge.best()::equals);
        forward(edge, 20_000, other);

        forward(edge, 120_000, other.or(_ -> random.nextInt(10) == 0));

        assertThat(edge.done()).noneMatch(PathAction.Widen.class::isInstance);
    }

    @Test
    void n7_aConnectorThatForwardsNoMoreSpeaksAgainstNoOther() {
        var edge = settled();
        forward(edge, 20_000, Predicate.not(edge.best()::equals));

        forward(edge, 20_000, _ -> false);

        assertThat(edge.takes()).isEqualTo(edge.best());
    }

    private void forward(PlayedEdge edge, long millis, Predicate<String> forwards) {
        for (long end = now + millis; now < end; now += PlayedEdge.STEP) {
            edge.probePods(now, forwards);
            edge.step(now, ALL, ALL);
        }
    }

    @Test
    void n7_anUplinkThatIsCutOrLosesMuchCondemnsNobody() {
        var edge = settled();
        run(edge, 15_000, _ -> false, _ -> false);
        run(edge, 120_000, ALL, _ -> random.nextInt(100) >= 20);
        assertThat(edge.done()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 25, 45, 70})
    void n7_anUplinkThatBeginsToLoseHardlyEverCondemnsAnybody(int percent) {
        var mistaken =
                IntStream.range(0, 500)
                        .filter(_ -> {
                            var edge = settled();
                            run(edge, 10_000, ALL, _ -> random.nextInt(100) >= percent);
                            return !edge.done().isEmpty();
                        });
        assertThat(mistaken.count()).isLessThanOrEqualTo(2);
    }

    @Test
    void n7_aConnectorThatLosesMuchIsLeftThoughTheOtherHasJustStalled() {
        var edge = settled();
        run(edge, (ConnectorWatch.MISSES - 2) * PlayedEdge.STEP, ALL, edge.best()::equals);
        var count = new AtomicInteger();
        run(
                edge,
                5_000,
                ALL,
                name -> !name.equals(edge.best()) || count.incrementAndGet() % 2 == 0);
        assertThat(edge.takes()).isNotIn(edge.best(), "none");
    }

    @Test
    void n7_aConnectorThatReturnsIsNoWitnessOfWhatWasLostBefore() {
        var stayed = Fabrics.underlay(0);
        var returned = Fabrics.underlay(SECOND);
        var watch = new ConnectorWatch();
        watch.watch(Set.of(stayed));
        watch.answered(stayed, 0);
        IntStream.range(0, 15).forEach(at -> watch.missed(stayed, at));

        watch.watch(Set.of(stayed, returned));
        watch.answered(returned, 60_000);

        assertThat(watch.fault(stayed)).isNull();
    }

    @Test
    void n7_whoIsNotBackAfterACutOfTheUplinkIsLeftSoon() {
        var edge = settled();
        run(edge, 15_000, _ -> false, _ -> false);
        Predicate<String> other = Predicate.not(edge.best()::equals);
        run(edge, 1_700, other, other);
        assertThat(edge.takes()).isNotIn(edge.best(), "none");
    }

    @Test
    void n7_answersThatAReturningConnectorGivesAtOnceCondemnNoOther() {
        var sound = Fabrics.underlay(0);
        var slow = Fabrics.underlay(SECOND);
        var watch = new ConnectorWatch();
        watch.watch(Set.of(sound, slow));
        watch.answered(sound, 0);

        IntStream.rangeClosed(0, ConnectorWatch.MISSES)
                .forEach(late -> watch.answered(slow, 40 + late));

        assertThat(watch.fault(sound)).isNull();
    }

    @Test
    void n7_aConnectorThatAloneLosesMuchIsLeftAndNotReturnedTo() {
        var edge = settled();
        var count = new AtomicInteger();
        Predicate<String> answers =
                name -> !name.equals(edge.best()) || count.incrementAndGet() % 2 == 0;
        run(edge, 8_000, ALL, answers);
        assertThat(edge.done()).first().matches(action -> action.cause().contains("loses probes"));

        run(edge, 120_000, ALL, answers);
        assertThat(edge.done()).isEmpty();
        assertThat(edge.takes()).isNotIn(edge.best(), "none");
    }

    @Test
    void n7_aConnectorThatFallsAgainAtOnceIsWaitedForLonger() {
        var edge = settled();
        Predicate<String> other = Predicate.not(edge.best()::equals);
        var returns = new ArrayList<Long>();
        for (int i = 0; i < 4; i++) {
            run(edge, 2_000, other, other);
            long from = now;
            while (!edge.takes().equals(edge.best()) && now - from < 600_000) {
                run(edge, 1, ALL, ALL);
            }
            returns.add(now - from);
        }
        assertThat(returns).isSorted();
        assertThat(returns.getLast())
                .isBetween(8 * Failover.PROOF_MILLIS, 20 * Failover.PROOF_MILLIS);
    }

    @Test
    void n7_aThousandEdgesLeaveAtOnceAndReturnAHundredInASecond() {
        var edges =
                IntStream.range(256, 1_256)
                        .mapToObj(number ->
                                new PlayedEdge(Fabrics.plan(number, Fabrics.view(fabric(number)))))
                        .toList();
        Predicate<String> second = name -> name.equals("node" + SECOND);
        all(edges, 30_000, ALL);
        assertThat(edges).filteredOn(edge -> second.test(edge.takes())).hasSizeBetween(450, 550);
        edges.forEach(PlayedEdge::done);

        all(edges, 1_000, second);
        assertThat(edges).allMatch(edge -> second.test(edge.takes()));
        assertThat(edges.stream().flatMap(edge -> edge.done().stream()))
                .as("actions that involve the remaining connector")
                .allMatch(action -> !second.test(action.peer()));

        for (int i = 0; i < 25; i++) {
            all(edges, 12 * PlayedEdge.STEP, ALL);
            assertThat(
                            edges.stream()
                                    .flatMap(edge -> edge.done().stream())
                                    .filter(PathAction.Widen.class::isInstance))
                    .hasSizeLessThanOrEqualTo(100);
        }
        assertThat(edges).allMatch(edge -> edge.takes().equals(edge.best()));
    }

    private void all(List<PlayedEdge> edges, long millis, Predicate<String> up) {
        for (long end = now + millis; now < end; now += PlayedEdge.STEP) {
            edges.forEach(edge -> edge.step(now, up, up));
        }
    }

    @Test
    void n7_aConnectorPassesOnWhatIsForAnEdgeThatHasLeftIt() {
        var records = new ArrayList<>(fabric(1));
        var held = Fabrics.plan(0, Fabrics.view(records));
        records.add(Fabrics.word(1, new ActiveConnectors(List.of(subject(SECOND)))));
        var left = Fabrics.plan(0, Fabrics.view(records));
        LongFunction<ObservedPaths> seen = packets -> seen(held, fromEdge(held, 1, packets, true));

        var logic = new PathLogic(new ProbeLog());

        logic.step(held, seen.apply(1), 0);
        assertThat(logic.step(left, seen.apply(2), 3_000).actions())
                .as("the record may be older than the tunnel")
                .noneMatch(PathAction.Terminate.class::isInstance);
        logic.step(held, seen.apply(3), ConnectorHandover.YOUNG_MILLIS);
        assertThat(logic.step(left, seen.apply(4), ConnectorHandover.YOUNG_MILLIS + 1).actions())
                .anyMatch(PathAction.Terminate.class::isInstance);

        var nothing = new ObservedPaths(List.of(), List.of(), new TreeSet<>());
        assertThat(logic.step(left, nothing, 20_000).routes().keySet())
                .anyMatch(route -> route.startsWith("path " + Fabrics.pods(1)));
        assertThat(logic.step(held, nothing, 21_000).routes())
                .as("otherwise two connectors would forward packets in a loop")
                .isEmpty();
    }

    @Test
    void n7_whatAnEdgeHeldBeforeACutSwallowsNothingOnceItIsBack() {
        var plan = Fabrics.plan(0, Fabrics.view(fabric(1)));
        var logic = new PathLogic(new ProbeLog());
        var clock = new AtomicLong();
        var back = fromEdge(plan, 2, 1, false);
        Function<ObservedPaths, List<Long>> ended =
                observed ->
                        logic
                                .step(
                                        plan,
                                        observed,
                                        clock.addAndGet(ConnectorHandover.QUIET_MILLIS))
                                .actions()
                                .stream()
                                .flatMap(action ->
                                        action instanceof PathAction.Terminate(_, var id, _, _)
                                                ? Stream.of(id)
                                                : Stream.empty())
                                .toList();

        assertThat(ended.apply(seen(plan, fromEdge(plan, 1, 5, true)))).isEmpty();
        assertThat(ended.apply(seen(plan, fromEdge(plan, 1, 5, true))))
                .as("the edge's JVM may be restarting")
                .isEmpty();
        assertThat(ended.apply(seen(plan, fromEdge(plan, 1, 6, true), back)))
                .as("pod traffic still uses the old IKE SA")
                .isEmpty();
        assertThat(ended.apply(seen(plan, fromEdge(plan, 1, 6, true), back))).containsExactly(1L);
    }

    private static ObservedPaths seen(Plan plan, IkeSa... associations) {
        return new ObservedPaths(List.of(associations), List.of(), new TreeSet<>()).adoptedBy(plan);
    }

    /**
     * Returns the connector's IKE SA with edge 1, with or without the transit CHILD_SA.
     */
    private static IkeSa fromEdge(Plan plan, long id, long packets, boolean isWide) {
        var connection =
                Objects.requireNonNull(
                        Objects.requireNonNull(plan.peers().get(subject(1))).connection());
        var wide = Objects.requireNonNull(connection.transit());
        var children =
                List.of(
                        new IkeSa.Child(
                                2 * id,
                                connection.localSelectors(),
                                connection.remoteSelectors(),
                                "",
                                "",
                                isWide ? 1 : packets,
                                0),
                        new IkeSa.Child(
                                2 * id + 1, wide.local(), wide.remote(), "", "", packets, 0));
        return new IkeSa(
                id,
                connection.name(),
                "node1",
                IkeSa.State.ESTABLISHED,
                false,
                Fabrics.underlay(0),
                Fabrics.underlay(1),
                4500,
                Duration.ZERO,
                children.subList(0, isWide ? 2 : 1));
    }
}
