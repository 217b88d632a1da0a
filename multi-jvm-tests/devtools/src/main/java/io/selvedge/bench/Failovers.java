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
 * The connector that carries for an edge goes, again and again, while its pod pings one that is
 * reached by the relay alone.
 */
record Failovers(Path manifests, int times, Progress progress) implements Benchmark {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final long PROMISED_MILLIS = 1_500;

    /** Back for less, a connector that goes again is distrusted for longer. */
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
                                        "edges leave " + connector,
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
                    "%s %s: %d ms apart; its return lost %d of %d"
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
                new Measurement("outages", "kills and cuts", Unit.PIECES, gaps.size()),
                new Measurement(
                        "within",
                        "of these over within 1.5 s",
                        Unit.PIECES,
                        (double) gaps.stream().filter(gap -> gap <= PROMISED_MILLIS).count()),
                new Measurement(
                        "median", "apart, median", Unit.SECONDS, gaps.get(gaps.size() / 2) / 1e3),
                new Measurement("longest", "apart, longest", Unit.SECONDS, gaps.getLast() / 1e3),
                new Measurement("sent", "pings while connectors returned", Unit.PIECES, sent),
                new Measurement("lost", "of these lost", Unit.PIECES, lost));
    }

    /** Pings from before it happens until an answer after it. */
    private static PingReport under(Lab lab, Runnable happens) {
        try (var pinger =
                Pinger.start(
                        "edge1->edge2", lab.netns("edge1-a"), null, lab.podAddress("edge2-a"))) {
            await("pods talk", () -> pinger.answeredAfter(1));
            happens.run();
            int last = pinger.highest();
            await("pods talk again", () -> pinger.answeredAfter(last));
            return Pinger.stop(List.of(pinger)).getFirst();
        }
    }

    private static void awaitBest(Lab lab) {
        await(
                "edges are on their best connectors",
                () -> edges(lab).allMatch(NodeAnswer::isOnItsBestConnector));
    }

    private static Stream<NodeAnswer> edges(Lab lab) {
        return Stream.of("edge1", "edge2").map(name -> lab.answer(name));
    }

    private static void await(String what, BooleanSupplier holds) {
        Await.require(
                PATIENCE, "not so after %d s: %s".formatted(PATIENCE.toSeconds(), what), holds);
    }
}
