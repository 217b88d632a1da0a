// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.acceptance;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.LabAuthorities;
import io.selvedge.lab.ProgressPrinter;
import io.selvedge.lab.kubernetes.ControlPlaneCommands;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/** Records which nodes consider themselves active, and which write to the API server. */
final class ActiveAuthorityMonitor implements AutoCloseable {
  private static final Set<String> WRITES = Set.of("create", "update", "patch", "delete");

  private final Lab lab;
  private final Instant start = Instant.now();
  private final List<List<String>> terms = new ArrayList<>();
  private final Thread sampler;
  private volatile boolean stopped;

  private record Write(Instant time, String node, String request) {}

  ActiveAuthorityMonitor(Lab lab, ProgressPrinter progress) {
    this.lab = lab;
    var authorities = new LabAuthorities(lab);
    sampler =
        Thread.startVirtualThread(() -> {
          while (!stopped) {
            var active = authorities.active();
            if (terms.isEmpty() || !terms.getLast().equals(active)) {
              terms.add(active);
              progress.print("active at %s: %s".formatted(Instant.now(), active));
            }
            Await.sleep(Duration.ofMillis(100));
          }
        });
  }

  /** Asserts that no two nodes were active at once, and that only those nodes wrote, in turn. */
  void assertOneActedAtATime() throws InterruptedException, IOException {
    close();
    sampler.join();
    assertThat(terms).allSatisfy(active -> assertThat(active).hasSizeLessThan(2));
    var turns = new ArrayList<Write>();
    for (var write : writes()) {
      if (turns.isEmpty() || !turns.getLast().node().equals(write.node())) {
        turns.add(write);
      }
    }
    assertThat(turns).isNotEmpty();
    assertThat(terms.stream().flatMap(List::stream))
        .as("the active nodes; the writers began with %s", turns)
        .containsSubsequence(turns.stream().map(Write::node).toList());
  }

  /** Reads the API server's audit log. Reviews of tokens and permissions change nothing. */
  private List<Write> writes() throws IOException {
    try (var lines =
        Files.lines(lab.files().resolve("kubernetes").resolve(ControlPlaneCommands.AUDIT_LOG))) {
      return lines
          .filter(line -> line.endsWith("}}"))
          .map(FleetChanges::parse)
          .filter(event ->
              WRITES.contains(event.path("verb").asText())
                  && event.at("/user/username").asText().endsWith(":cloud")
                  && !event.at("/objectRef/resource").asText().endsWith("reviews"))
          .map(event ->
              new Write(
                  Instant.parse(event.path("requestReceivedTimestamp").asText()),
                  event.at("/user/extra/authentication.kubernetes.io~1node-name/0").asText(),
                  event.path("verb").asText() + " " + event.path("requestURI").asText()))
          .filter(write -> write.time().isAfter(start))
          .sorted(Comparator.comparing(Write::time))
          .toList();
    }
  }

  @Override
  public void close() {
    stopped = true;
  }
}
