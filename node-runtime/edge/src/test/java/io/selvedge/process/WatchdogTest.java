// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.node.LivenessCheck;
import io.selvedge.node.status.Heartbeats;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/**
 * Tests that the watchdog detects hung or dead threads and exits the process.
 */
class WatchdogTest {
    private static final Duration HUNG = Duration.ofMinutes(1);

    private long now;
    private final Heartbeats beats = new Heartbeats(() -> now);
    private final CompletableFuture<Void> begun = new CompletableFuture<>();
    private final List<String> systemd = new ArrayList<>();
    private final List<String> ends = new ArrayList<>();
    private Set<String> said = Set.of();
    private final Watchdog watchdog =
            new Watchdog(new PlayedNode(), () -> now, systemd::add, ends::add);

    @Test
    void p8_systemdIsToldWhenTheNodeHasBegunAndThatItLives() {
        pass(Duration.ofSeconds(90), true);
        assertThat(systemd).containsOnly("WATCHDOG=1").hasSizeGreaterThan(3);

        begun.complete(null);

        assertThat(systemd).containsOnlyOnce("READY=1");
        assertThat(ends).isEmpty();
    }

    @Test
    void p8_aThreadThatStopsIsSaidWithinTenSecondsAndEndsTheProcessAfterAMinute() {
        beats.beat("paths");

        pass(Duration.ofSeconds(10), false);
        assertThat(said).containsExactly("paths");
        pass(HUNG.minusSeconds(10), false);
        assertThat(ends).isEmpty();
        pass(Duration.ofSeconds(6), false);

        assertThat(ends).singleElement().asString().contains("paths");
    }

    @Test
    void p8_aMachineThatWasFrozenGoesOn() {
        beats.beat("paths");
        now += Duration.ofHours(1).toNanos();

        pass(Duration.ofSeconds(4), false);
        pass(HUNG, true);

        assertThat(ends).isEmpty();
        assertThat(said).isEmpty();
    }

    @Test
    void p8_aPartThatWasGivenUpEndsTheProcessWithinTenSeconds() {
        beats.giveUp("health");

        pass(Duration.ofSeconds(10), true);

        assertThat(ends).isNotEmpty();
    }

    @Test
    void p8_anErrorInAnyThreadEndsTheJvm() throws IOException, InterruptedException {
        var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var process =
                new ProcessBuilder(
                                java,
                                "-cp",
                                System.getProperty("java.class.path"),
                                Overflowing.class.getName())
                        .redirectErrorStream(true)
                        .start();

        var words = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(process.waitFor()).as(words).isEqualTo(ExitCode.HUNG.code());
        assertThat(words).contains("thread 'watcher' died");
    }

    private void pass(Duration time, boolean beating) {
        for (long end = now + time.toNanos(); now < end; ) {
            now += Watchdog.LOOK.toNanos();
            if (beating) {
                beats.beat("paths");
            }
            watchdog.look();
        }
    }

    private final class PlayedNode implements LivenessCheck {
        @Override
        public CompletionStage<Void> begun() {
            return begun;
        }

        @Override
        public SortedMap<String, Duration> hung() {
            return beats.silentFor(HUNG);
        }

        @Override
        public void sayHung(Duration patience) {
            said = beats.silentFor(patience).keySet();
        }
    }

    /**
     * A program with a background thread that throws {@link StackOverflowError}, while its main thread would exit normally.
     */
    static final class Overflowing {
        private Overflowing() {}

        public static void main(String[] args) throws InterruptedException {
            Watchdog.guardThreads();
            Thread.ofPlatform()
                    .name("watcher")
                    .start(() -> {
                        throw new StackOverflowError();
                    })
                    .join();
        }
    }
}
