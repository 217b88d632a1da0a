// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.bench.Measurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabSession;
import io.selvedge.lab.NodeAnswer;
import io.selvedge.lab.Outage;
import io.selvedge.lab.PingReport;
import io.selvedge.lab.Pinger;
import io.selvedge.lab.Progress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Measures connector failover by repeatedly killing or disconnecting an edge's active connector. Meanwhile a pod on the edge pings a pod that is reachable only through the connector.
 */
record Failovers(Path manifests, int times, Progress progress) implements Benchmark {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final long PROMISED_MILLIS = 1_500;

    /**
     * The minimum wait between outages. A connector that fails again sooner is treated as flapping and avoided for longer.
     */
    private static final Duration FORGIVEN = Duration.ofSeconds(6);

    @Override
    public List<Measurement> measure(Checkout build) {
        try {
            build.lab("up", "-f", manifests.toString());
            return measure(LabSession.of(Checkout.LAB, progress).open());
        } finally {
            build.removeLab();
        }
    }

    private List<Measurement> measure(Lab lab) {
        var gaps = new ArrayList<Long>();
        int sent = 0;
        int lost = 0;
        awaitBest(lab);
        for (int round = 0; round < 2 * times; round++) {
            var outage = round % 2 == 0 ? Outage.CUT : Outage.KILLED;
            var connector = lab.answer("edge1").connectors().getFirst();
            Await.pass(FORGIVEN.plusMillis(ThreadLocalRandom.current().nextInt(400)));
            var gone =
                    under(
                            lab,
                            () -> {
                                outage.begin(lab, connector);
                                await(
                                        "edges stop using " + connector,
                                        () ->
                                                edges(lab)
                                                        .noneMatch(edge ->
                                                                edge.connectors()
                                                                        .contains(connector)));
                            });
            var back =
                    under(
                            lab,
                            () -> {
                                outage.end(lab, connector);
                                awaitBest(lab);
                            });
            progress.print(
                    "%s %s: outage of %d ms; failback lost %d of %d pings"
                            .formatted(
                                    connector,
                                    outage,
                                    gone.longestGapMillis(),
                                    back.lost(),
                                    back.sent()));
            gaps.add(gone.longestGapMillis());
            sent += back.sent();
            lost += back.lost();
        }
        Collections.sort(gaps);
        return List.of(
                new Measurement("outages", "connector failures", Unit.PIECES, gaps.size()),
                new Measurement(
                        "within",
                        "failovers within 1.5 s",
                        Unit.PIECES,
                        (double) gaps.stream().filter(gap -> gap <= PROMISED_MILLIS).count()),
                new Measurement(
                        "median", "median outage", Unit.SECONDS, gaps.get(gaps.size() / 2) / 1e3),
                new Measurement("longest", "longest outage", Unit.SECONDS, gaps.getLast() / 1e3),
                new Measurement("sent", "pings sent during failback", Unit.PIECES, sent),
                new Measurement("lost", "pings lost during failback", Unit.PIECES, lost));
    }

    /**
     * Pings between two pods from before an action starts until the first reply after it has finished, and returns the ping statistics.
     */
    private static PingReport under(Lab lab, Runnable happens) {
        try (var pinger =
                Pinger.start(
                        "edge1->edge2", lab.netns("edge1-a"), null, lab.podAddress("edge2-a"))) {
            await("pods reach each other", () -> pinger.answeredAfter(1));
            happens.run();
            int last = pinger.highest();
            await("pods reach each other again", () -> pinger.answeredAfter(last));
            return Pinger.stop(List.of(pinger)).getFirst();
        }
    }

    private static void awaitBest(Lab lab) {
        await(
                "edges use their preferred connectors",
                () -> edges(lab).allMatch(NodeAnswer::isOnItsBestConnector));
    }

    private static Stream<NodeAnswer> edges(Lab lab) {
        return Stream.of("edge1", "edge2").map(name -> lab.answer(name));
    }

    private static void await(String what, BooleanSupplier holds) {
        Await.require(
                PATIENCE, "timed out after %d s waiting until %s".formatted(PATIENCE.toSeconds(), what), holds);
    }
}
