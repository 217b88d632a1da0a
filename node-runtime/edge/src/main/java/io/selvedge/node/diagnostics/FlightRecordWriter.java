// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.disk.AtomicFile;
import io.selvedge.node.status.FlightRecorder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes what both ends recorded of a tunnel that failed into one file (R7): this end's at once,
 * the other's as soon as that can be asked. Thread-safe.
 *
 * @see FlightRecorder
 */
public final class FlightRecordWriter {
    /** Below the node's data directory. */
    public static final String FOLDER = "flights";

    static final int FILES_MAX = 32;

    private static final Logger LOG = LoggerFactory.getLogger(FlightRecordWriter.class);

    /** Of pauses: for so long the other end is asked, and then the same tunnel left alone. */
    private static final int ASKED = 360;

    private static final int RESTS = 30;

    private static final int AT_ONCE = 16;
    private static final int LINES_MAX = 200;
    private static final DateTimeFormatter NAMED =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss").withZone(ZoneOffset.UTC);
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("HH:mm:ss.SSS").withZone(ZoneOffset.UTC);

    private final String self;
    private final Path folder;
    private final FlightRecorder recorder;
    private final Function<String, CompletionStage<String>> ask;
    private final Duration pause;
    private final Set<String> busy = ConcurrentHashMap.newKeySet();

    private record Line(Instant at, String node, String says) {}

    /**
     * @param ask gives what a peer, by its name, answers to {@link PeerRequest.FlightRecord}
     * @param pause after a failure, for its reason to be found, and between two questions
     */
    public FlightRecordWriter(
            String self,
            Path dataDir,
            FlightRecorder recorder,
            Function<String, CompletionStage<String>> ask,
            Duration pause) {
        this.self = self;
        this.folder = dataDir.resolve(FOLDER);
        this.recorder = recorder;
        this.ask = ask;
        this.pause = pause;
    }

    /**
     * What a node answers to {@link PeerRequest.FlightRecord}: ages, so that no two clocks have to
     * agree.
     */
    static String answer(List<FlightRecorder.Note> notes) {
        return notes.stream()
                .map(note -> note.age() + " " + note.says().replace('\n', ' '))
                .collect(Collectors.joining("\n"));
    }

    /** Returns at once. */
    public void failed(String peer) {
        var at = Instant.now();
        if (busy.size() < AT_ONCE && busy.add(peer)) {
            Thread.ofVirtual()
                    .name("flight")
                    .start(() -> {
                        try {
                            Thread.sleep(pause);
                            // The other end may only have been the first to hear of a new plan.
                            if (recorder.hasFailed(peer)) {
                                gather(peer, at);
                                Thread.sleep(pause.multipliedBy(RESTS));
                            }
                        } catch (IOException | InterruptedException failed) {
                            LOG.warn(
                                    "what happened to the tunnel with {} is not on disk: {}",
                                    peer,
                                    failed.toString());
                        } finally {
                            busy.remove(peer);
                        }
                    });
        }
    }

    private void gather(String peer, Instant at) throws IOException, InterruptedException {
        var file = folder.resolve("%s-%s.txt".formatted(NAMED.format(at), peer));
        write(file, peer, at, List.of());
        LOG.info("the tunnel with {} has failed; its last minutes are in {}", peer, file);
        for (int i = 0; i < ASKED && recorder.hasFailed(peer); i++) {
            var theirs =
                    lines(
                            peer,
                            ask.apply(peer).exceptionally(_ -> "").toCompletableFuture().join());
            if (!theirs.isEmpty()) {
                write(file, peer, at, theirs);
                return;
            }
            Thread.sleep(pause);
        }
    }

    private static List<Line> lines(String node, String answer) {
        var now = Instant.now();
        return answer.lines()
                .limit(LINES_MAX)
                .map(line -> line.replaceAll("\\p{Cc}", " ").split(" ", 2))
                .filter(parts -> parts.length == 2 && parts[0].matches("\\d{1,12}"))
                .map(parts -> new Line(now.minusMillis(Long.parseLong(parts[0])), node, parts[1]))
                .toList();
    }

    private synchronized void write(Path file, String peer, Instant at, List<Line> theirs)
            throws IOException {
        var head =
                "The tunnel between %s and %s failed at %s. Times are UTC, by the clock of %1$s.%s%n%n"
                        .formatted(
                                self,
                                peer,
                                at.truncatedTo(ChronoUnit.SECONDS),
                                theirs.isEmpty()
                                        ? " %s could not be asked yet.".formatted(peer)
                                        : "");
        var column = "%s  %-" + Math.max(self.length(), peer.length()) + "s  %s%n";
        var text =
                Stream.concat(lines(self, answer(recorder.of(peer))).stream(), theirs.stream())
                        .sorted(Comparator.comparing(Line::at))
                        .map(line ->
                                column.formatted(TIME.format(line.at()), line.node(), line.says()))
                        .collect(Collectors.joining("", head, ""));
        Files.createDirectories(folder);
        AtomicFile.write(file, text);
        try (var files = Files.list(folder)) {
            for (var old :
                    files.filter(each -> !each.equals(file))
                            .sorted(Comparator.reverseOrder())
                            .skip(FILES_MAX - 1)
                            .toList()) {
                Files.delete(old);
            }
        }
    }
}
