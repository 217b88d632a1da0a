// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.bench.Measurement.Unit;
import io.selvedge.lab.Await;
import io.selvedge.lab.Exec;
import io.selvedge.lab.Interruptible;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabException;
import io.selvedge.lab.LabSession;
import io.selvedge.lab.Progress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * One stream of TCP between two pods, in turns with Selvedge on both hosts, and with nothing of it
 * but the tunnel: its processes stopped, and no rule of nftables, so that no connection is tracked.
 */
record Throughput(Path manifests, Progress progress) implements Benchmark {
    private static final String NAME = "bench";
    private static final List<String> ENDS = List.of("edge4", "cloud1");
    private static final Duration SETTLING = Duration.ofSeconds(45);
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final int TURNS = 21;

    /**
     * @param cost seconds of processor time that the edge's IKE daemon took for a gigabyte
     */
    private record Run(double bytesPerSecond, double cost) {}

    @Override
    public List<Measurement> measure(Checkout build) {
        try {
            build.selvedge("lab", "--lab", NAME, "up", "-f", manifests.toString());
            return measure(LabSession.of(NAME, progress).open());
        } catch (IOException failed) {
            throw new LabException("nothing was measured: " + failed, failed);
        } finally {
            Interruptible.tidy(() -> build.selvedge("lab", "--lab", NAME, "down"));
        }
    }

    private List<Measurement> measure(Lab lab) throws IOException {

        Exec.must(lab.netns("cloud1-a").command(List.of("iperf3", "--server", "--daemon")), "");
        Await.pass(SETTLING);
        var turns = new ArrayList<List<Measurement>>();
        for (int turn = 0; turn < TURNS; turn++) {
            var ours = run(lab);
            var bare = bare(lab);
            progress.print(
                    "%.0f MB/s, bare %.0f"
                            .formatted(ours.bytesPerSecond() / 1e6, bare.bytesPerSecond() / 1e6));
            turns.add(
                    List.of(
                            new Measurement(
                                    "selvedge",
                                    "through an edge, in a second",
                                    Unit.BYTES,
                                    ours.bytesPerSecond()),
                            new Measurement(
                                    "bare",
                                    "through bare strongSwan",
                                    Unit.BYTES,
                                    bare.bytesPerSecond()),
                            new Measurement(
                                    "percent",
                                    "  the former, in percent of that",
                                    Unit.PIECES,
                                    100 * ours.bytesPerSecond() / bare.bytesPerSecond()),
                            new Measurement(
                                    "cost",
                                    "the edge's IKE daemon, for a gigabyte",
                                    Unit.SECONDS,
                                    ours.cost())));
        }
        return new Series(NAME, turns).medians();
    }

    private static Run bare(Lab lab) throws IOException {
        signal(lab, "-STOP");
        for (var end : ENDS) {
            Exec.must(lab.netns(end).command(List.of("nft", "flush ruleset")), "");
            Exec.must(
                    List.of("chrt", "--all-tasks", "--other", "--pid", "0", daemon(lab, end)), "");
        }
        var run = run(lab);
        signal(lab, "-CONT");
        if (!Await.until(
                PATIENCE,
                () ->
                        ENDS.stream()
                                .allMatch(end ->
                                        Exec.must(
                                                        lab.netns(end)
                                                                .command(
                                                                        List.of(
                                                                                "nft",
                                                                                "list tables")),
                                                        "")
                                                .contains("inet selvedge\n")))) {
            throw new LabException("the filters do not come back");
        }
        Await.pass(
                Duration.ofSeconds(
                        5)); // What else was flushed is made in this time, and is no part of a
        // transfer.
        return run;
    }

    private static void signal(Lab lab, String signal) {
        ENDS.forEach(end ->
                Exec.must(
                        List.of(
                                "kill",
                                signal,
                                Long.toString(lab.process(end).pid().orElseThrow())),
                        ""));
    }

    private static String daemon(Lab lab, String node) throws IOException {
        return Files.readString(lab.files().resolve("nodes", node, "data/charon/charon.pid"))
                .strip();
    }

    /** What is measured follows a transfer that is not. */
    private static Run run(Lab lab) throws IOException {
        var _ = transfer(lab);
        return transfer(lab);
    }

    private static Run transfer(Lab lab) throws IOException {
        var daemon = new ProcessFiles(Path.of("/proc", daemon(lab, "edge4")));
        var before = daemon.time();

        var said =
                Exec.must(
                        lab.netns("edge4-a")
                                .command(
                                        List.of(
                                                "iperf3",
                                                "--json",
                                                "--time",
                                                "4",
                                                "--client",
                                                lab.podAddress("cloud1-a"))),
                        "");
        if (JSON.std.mapFrom(said).get("end") instanceof Map<?, ?> end
                && end.get("sum_received") instanceof Map<?, ?> sum
                && sum.get("bytes") instanceof Number bytes
                && sum.get("seconds") instanceof Number seconds) {
            return new Run(
                    bytes.doubleValue() / seconds.doubleValue(),
                    (double) daemon.time().minus(before).toNanos() / bytes.doubleValue());
        }
        throw new IOException("iperf3 says " + said);
    }
}
