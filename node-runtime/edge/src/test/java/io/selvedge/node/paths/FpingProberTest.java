// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.driver.CommandRunner;
import io.selvedge.model.IpAddress;
import io.selvedge.node.paths.FpingProber.Purpose;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the parsing of fping(8) output, and the restart of fping when the wall clock that it uses
 * is stepped.
 */
class FpingProberTest {
    private static final IpAddress PEER = IpAddress.parse("100.71.0.11");

    /**
     * A fake fping script that appends one byte to a file on each start and then reports replies
     * forever.
     */
    private static final String FAKE_FPING =
            "echo >>\"$0\"; while echo '100.71.0.11 : [7], 64 bytes, 0.51 ms'; do sleep 0.05; done";

    @TempDir private Path directory;

    @ParameterizedTest
    @ValueSource(longs = {-7, 7})
    void restartsFpingAfterClockStep(long hours) throws IOException {
        var starts = Files.createFile(directory.resolve("starts"));
        var clockOffset = new AtomicReference<>(Duration.ZERO);
        var replies = new AtomicInteger();
        var probeRate =
                new ProbeRate(() -> replies.get() < 10 ? 0 : Long.MAX_VALUE / 2, () -> false);
        var prober =
                new FpingProber(
                        new CommandRunner(List.of("sh", "-c", FAKE_FPING, starts.toString())),
                        PEER,
                        0,
                        Purpose.PATH,
                        _ -> replies.incrementAndGet(),
                        probeRate,
                        () -> Instant.now().plus(clockOffset.get()));
        try {
            prober.watch(new TreeSet<>(List.of(PEER)), new TreeSet<>(List.of(PEER)));
            await("a start at the fast probe rate and a restart at the idle rate")
                    .until(() -> Files.size(starts) == 2);

            clockOffset.set(Duration.ofHours(hours));
            await().until(() -> Files.size(starts) == 3);
            int before = replies.get();
            await().until(() -> replies.get() > before + 10);
            assertThat(starts).as("no further restart").hasSize(3);
        } finally {
            prober.close();
        }
    }

    /**
     * Without this, a failure that starts just as the fast probing period ends would be detected
     * seconds late, because idle probes are infrequent.
     */
    @Test
    void resumesFastProbingWhenLastFastProbeIsLost() {
        var script =
                "for i in $(mkdir \"$0\" && seq 10); do"
                        + " echo '100.71.0.11 : [0], 64 bytes, 0.51 ms'; done;"
                        + " echo '100.71.0.11 : [1], timed out (0.5 avg, 10% loss)';"
                        + " while sleep 0.05; do echo; done";
        var millis = new AtomicLong();
        var probeRate = new ProbeRate(millis::get, () -> false);
        var misses = new AtomicInteger();
        var listener =
                new FpingProber.Listener() {
                    @Override
                    public void answered(IpAddress address) {}

                    @Override
                    public void missed(IpAddress address) {
                        misses.incrementAndGet();
                    }
                };
        var prober =
                new FpingProber(
                        new CommandRunner(
                                List.of("sh", "-c", script, directory.resolve("ran").toString())),
                        PEER,
                        0,
                        Purpose.HEALTH,
                        listener,
                        probeRate);
        try {
            prober.watch(new TreeSet<>(List.of(PEER)), new TreeSet<>(List.of(PEER)));
            await().until(() -> misses.get() == 1);

            millis.addAndGet(ProbeRate.FAST_MODE_MILLIS);
            await().until(probeRate::isFast);
        } finally {
            prober.close();
        }
    }

    @Test
    void parsesAddressFromReply() {
        assertThat(FpingProber.answering("100.71.0.11 : [7], 64 bytes, 0.51 ms (0.5 avg, 0% loss)"))
                .isEqualTo(IpAddress.parse("100.71.0.11"));
        assertThat(
                        FpingProber.answering(
                                "fd71::11      : [0], 64 bytes, 1.1 ms (1.1 avg, 0% loss)"))
                .isEqualTo(IpAddress.parse("fd71::11"));
    }

    @Test
    void doesNotTreatOtherLinesAsReplies() {
        assertThat(FpingProber.answering("100.71.0.11 : [7], timed out (0.5 avg, 50% loss)"))
                .isNull();
        assertThat(FpingProber.answering("ICMP Host Unreachable from 10.0.0.1 for ICMP Echo"))
                .isNull();
        assertThat(FpingProber.answering("")).isNull();
    }

    @Test
    void parsesAddressFromTimeout() {
        assertThat(FpingProber.missed("100.71.0.11 : [7], timed out (0.5 avg, 50% loss)"))
                .isEqualTo(IpAddress.parse("100.71.0.11"));
        assertThat(FpingProber.missed("100.71.0.11 : [7], 64 bytes, 0.51 ms (0.5 avg, 0% loss)"))
                .isNull();
    }

    /**
     * If there is no route or a local firewall drops the probes, fping prints only the final
     * summary.
     */
    @Test
    void countsUnsentProbesAsLost() {
        assertThat(FpingProber.totalLoss("10.8.0.1 : xmt/rcv/%loss = 25/0/100%"))
                .isEqualTo(new FpingProber.TotalLoss(IpAddress.parse("10.8.0.1"), 25));
        assertThat(FpingProber.totalLoss("10.9.0.2 : xmt/rcv/%loss = 1/1/0%, min/avg/max = 0/0/0"))
                .isNull();
    }
}
