// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.disk.AtomicFile;
import io.selvedge.failure.FailureReporter;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.status.TunnelFlightRecorder;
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
 * Writes the event history of a failed tunnel, as recorded by both ends, to one file. The local
 * events are written first, and the peer's events are added as soon as the peer can be queried.
 * Thread-safe.
 *
 * @see TunnelFlightRecorder
 */
public final class TunnelFlightRecordWriter {
  /**
   * The subdirectory of the node's data directory that contains the flight records, which are the
   * event histories of failed tunnels.
   */
  public static final String DIRECTORY = "flights";

  static final int FILES_MAX = 32;

  private static final Logger LOG = LoggerFactory.getLogger(TunnelFlightRecordWriter.class);
  private final FailureReporter failure =
      new FailureReporter("flight-records", "check that the disk is writable and has free space");

  /** The maximum number of attempts to query the peer, one per {@link #interval}. */
  private static final int MAX_ATTEMPTS = 360;

  /**
   * The number of intervals to wait after writing a tunnel's event history before another failure
   * of the same tunnel is written to a new file.
   */
  private static final int COOLDOWN_INTERVALS = 30;

  private static final int MAX_CONCURRENT = 16;
  private static final int LINES_MAX = 200;
  private static final DateTimeFormatter FILE_TIME_FORMAT =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss").withZone(ZoneOffset.UTC);
  private static final DateTimeFormatter TIME_FORMAT =
      DateTimeFormatter.ofPattern("HH:mm:ss.SSS").withZone(ZoneOffset.UTC);

  private final String self;
  private final Path directory;
  private final TunnelFlightRecorder recorder;
  private final Function<String, CompletionStage<String>> queryPeer;
  private final Duration interval;
  private final Set<String> inProgress = ConcurrentHashMap.newKeySet();

  private record EventLine(Instant at, String node, String message) {}

  /**
   * Creates a writer that stores its files under the given data directory.
   *
   * @param queryPeer sends {@link PeerDiagnosticsRequest.FlightRecord} to the peer with the given
   *     name and returns the response
   * @param interval the delay after a failure, which allows time to diagnose its cause, and the
   *     delay between two queries
   */
  public TunnelFlightRecordWriter(
      String self,
      Path dataDir,
      TunnelFlightRecorder recorder,
      Function<String, CompletionStage<String>> queryPeer,
      Duration interval) {
    this.self = self;
    this.directory = dataDir.resolve(DIRECTORY);
    this.recorder = recorder;
    this.queryPeer = queryPeer;
    this.interval = interval;
  }

  /**
   * Formats the response to {@link PeerDiagnosticsRequest.FlightRecord}. Events have ages instead
   * of timestamps, so the clocks of the two nodes need not agree.
   */
  static String answer(List<TunnelFlightRecorder.Event> notes) {
    return TextFormatting.join(
        "\n", notes, note -> note.age() + " " + note.message().replace('\n', ' '));
  }

  /**
   * Starts writing the recent events of the failed tunnel to a peer into a file. Does not block.
   */
  public void failed(String peer) {
    var at = Instant.now();
    if (inProgress.size() < MAX_CONCURRENT && inProgress.add(peer)) {
      Thread.ofVirtual()
          .name("flight")
          .start(() -> {
            try {
              Thread.sleep(interval);
              // Skip peers that were removed from the plan meanwhile. Their tunnel
              // only went down because they applied the removal first.
              if (recorder.hasFailed(peer)) {
                gather(peer, at);
                Thread.sleep(interval.multipliedBy(COOLDOWN_INTERVALS));
              }
            } catch (IOException | InterruptedException failed) {
              failure.occurred("failed to save the recent events of a failed tunnel", failed);
            } finally {
              inProgress.remove(peer);
            }
          });
    }
  }

  private void gather(String peer, Instant at) throws IOException, InterruptedException {
    var file = directory.resolve("%s-%s.txt".formatted(FILE_TIME_FORMAT.format(at), peer));
    write(file, peer, at, List.of());
    LOG.info("the tunnel to {} failed; the events of its last minutes are in {}", peer, file);
    for (int i = 0; i < MAX_ATTEMPTS && recorder.hasFailed(peer); i++) {
      var peerLines =
          lines(peer, queryPeer.apply(peer).exceptionally(_ -> "").toCompletableFuture().join());
      if (!peerLines.isEmpty()) {
        write(file, peer, at, peerLines);
        return;
      }
      Thread.sleep(interval);
    }
  }

  private static List<EventLine> lines(String node, String answer) {
    var now = Instant.now();
    return answer
        .lines()
        .limit(LINES_MAX)
        .map(line -> line.replaceAll("\\p{Cc}", " ").split(" ", 2))
        .filter(parts -> parts.length == 2 && parts[0].matches("\\d{1,12}"))
        .map(parts -> new EventLine(now.minusMillis(Long.parseLong(parts[0])), node, parts[1]))
        .toList();
  }

  private synchronized void write(Path file, String peer, Instant at, List<EventLine> peerLines)
      throws IOException {
    var header =
        ("The tunnel between %s and %s failed at %s. Times are in UTC,"
                + " according to the clock of %1$s.%s%n%n")
            .formatted(
                self,
                peer,
                at.truncatedTo(ChronoUnit.SECONDS),
                peerLines.isEmpty()
                    ? (" The events of %s are missing because it could not" + " be queried yet.")
                        .formatted(peer)
                    : "");
    var column = "%s  %-" + Math.max(self.length(), peer.length()) + "s  %s%n";
    var text =
        Stream.concat(lines(self, answer(recorder.of(peer))).stream(), peerLines.stream())
            .sorted(Comparator.comparing(EventLine::at))
            .map(line ->
                column.formatted(TIME_FORMAT.format(line.at()), line.node(), line.message()))
            .collect(Collectors.joining("", header, ""));
    Files.createDirectories(directory);
    AtomicFile.write(file, text);
    try (var files = Files.list(directory)) {
      for (var old :
          files
              .filter(each -> !each.equals(file))
              .sorted(Comparator.reverseOrder())
              .skip(FILES_MAX - 1)
              .toList()) {
        Files.delete(old);
      }
    }
  }
}
