// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cloud;

import io.selvedge.enrollment.ClusterSetJoiner;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.failure.FailureReporter;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.file.SecretFile;
import io.selvedge.join.ClusterSetToken;
import io.selvedge.kube.operator.ClusterSetTokenClient;
import io.selvedge.model.Backoff;
import io.selvedge.model.TextFormatting;
import io.selvedge.node.status.MonotonicClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Joins a cluster set with the token from a Secret or a file. Retries with backoff until the join
 * succeeds, and joins again only with a new token. The rest of the node never waits for this loop.
 */
final class ClusterSetJoinLoop implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterSetJoinLoop.class);
  private final FailureReporter failure =
      new FailureReporter("cluster-join", "for details, run 'selvedge cluster list'");
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

  /** The delays stay below the rate at which the host blocks an address after failed requests. */
  private static final Backoff BACKOFF =
      Backoff.between(Duration.ofSeconds(2), Duration.ofMinutes(1));

  private final ClusterSetJoiner join;
  private final Source source;
  private Backoff backoff = BACKOFF;
  private Instant nextAttempt = Instant.MIN;
  private String lastToken = "";

  /** Supplies the configured token, or an empty string if there is none. */
  @FunctionalInterface
  interface Source {
    String read() throws IOException;
  }

  ClusterSetJoinLoop(ClusterSetJoiner join, Source source) {
    this.join = join;
    this.source = source;
  }

  /** Creates the loop for a token file or, if the file name is empty, for the Fabric's Secret. */
  static ClusterSetJoinLoop of(
      NodeEnrollmentAdmin enrollment, String file, @Nullable ClusterSetTokenClient kubernetes) {
    return new ClusterSetJoinLoop(
        new ClusterSetJoiner(enrollment, InstantSource.system()),
        file.isEmpty() && kubernetes != null ? kubernetes::memberToken : () -> read(Path.of(file)));
  }

  private static String read(Path file) throws IOException {
    return Files.exists(file) ? BoundedFileReader.text(file, SecretFile.MAX_KEY_BYTES) : "";
  }

  @Override
  public void run() {
    try {
      while (true) {
        step(MonotonicClock.CLOCK);
        Thread.sleep(POLL_INTERVAL);
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  /** Reads the token, and tries to join if the token is unused and an attempt is due. */
  void step(InstantSource clock) {
    try {
      var text = source.read().strip();
      if (!text.equals(lastToken)) {
        lastToken = text;
        backoff = BACKOFF;
        nextAttempt = Instant.MIN;
      }
      var token = text.isEmpty() ? null : ClusterSetToken.parse(text);
      if (token == null || join.hasUsed(token)) {
        join.recordFailure("");
        failure.clear();
      } else if (!clock.instant().isBefore(nextAttempt)) {
        try {
          join.join(token);
          LOG.info("joined the cluster set of host {}", token.host());
        } finally {
          nextAttempt = clock.instant().plus(backoff.pause());
          backoff = backoff.doubled();
        }
      }
    } catch (IOException | RuntimeException failed) {
      report(TextFormatting.message(failed));
    }
  }

  private void report(String reason) {
    try {
      if (!Thread.currentThread().isInterrupted()) {
        failure.retrying("failed to join the cluster set: " + reason, null);
        join.recordFailure(reason);
      }
    } catch (IOException unwritable) {
      LOG.debug("failed to store the reason", unwritable);
    }
  }
}
