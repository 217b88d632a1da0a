// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import static io.selvedge.membership.TestNodes.CLOUD1;
import static io.selvedge.membership.TestNodes.EDGE1;
import static io.selvedge.membership.TestNodes.EDGE2;
import static io.selvedge.membership.TestNodes.seenBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.selvedge.model.IpAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that Artery stops exchanging messages with a node whose key is revoked. The revoked node
 * itself keeps accepting all peers.
 */
@Tag("integration")
class TlsPeerAuthorizerTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Akka removes a downed member only after it has become unreachable. */
  private static final AkkaClusterComponent QUICK_FAILURE_DETECTOR =
      new AkkaClusterComponent() {
        @Override
        public Config settings() {
          return ConfigFactory.parseString(
              """
              akka.cluster {
                failure-detector { heartbeat-interval = 500 ms, acceptable-heartbeat-pause = 3 s }
                unreachable-nodes-reaper-interval = 500 ms
              }
              """);
        }
      };

  @TempDir private Path directory;
  private final List<String> received = new CopyOnWriteArrayList<>();
  private final NodeQueryResponder echo =
      new NodeQueryResponder((_, line) -> {
        received.add(line);
        return line;
      });

  @Test
  void stopsMessagesInBothDirectionsAndAcceptsReplacement() throws Exception {
    try (var nodes = new TestNodes(directory)) {
      var cloud = nodes.start(nodes.cloud(CLOUD1), echo);
      var settings = nodes.edge(EDGE1);
      var stolen = nodes.start(settings, echo);
      awaitReply(cloud, EDGE1);
      awaitReply(stolen, CLOUD1);

      nodes.revoke(settings.stores());
      // The first attempt uses the established connections, and the second needs new ones.
      for (int i = 0; i < 2; i++) {
        assertThatThrownBy(() -> query(stolen, CLOUD1, "from revoked"))
            .hasRootCauseInstanceOf(TimeoutException.class);
        assertThatThrownBy(() -> query(cloud, EDGE1, "to revoked"))
            .hasRootCauseInstanceOf(TimeoutException.class);
      }
      assertThat(received).containsOnly("hello");

      stolen.close();
      await().atMost(TIMEOUT).until(() -> stolen.uptime().isZero());
      var replacement = nodes.start(nodes.edge(EDGE1), echo);
      awaitReply(cloud, EDGE1);
      awaitReply(replacement, CLOUD1);
    }
  }

  /**
   * The revoked node has the lowest address, so it is the leader and would win a tie in the split
   * brain resolver.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void removesRevokedMember(boolean cloud) throws Exception {
    try (var nodes = new TestNodes(directory)) {
      var both = List.of(EDGE1, EDGE2);
      var settings = cloud ? nodes.cloud(EDGE1) : nodes.edge(EDGE1);
      var stolen = nodes.start(settings, QUICK_FAILURE_DETECTOR);
      var other =
          nodes.start(cloud ? nodes.cloud(EDGE2) : nodes.edge(EDGE2), QUICK_FAILURE_DETECTOR);
      stolen.update(both);
      other.update(both);
      awaitMembers(other, EDGE1 + " Up", EDGE2 + " Up");
      long joined = System.nanoTime();

      nodes.revoke(settings.stores());
      other.update(List.of(EDGE2));
      other.down(Set.of(EDGE1));
      awaitMembers(other, EDGE2 + " Up");

      assertThat(Duration.ofNanos(System.nanoTime() - joined))
          .as("the other node did not restart")
          .isLessThan(other.uptime());
    }
  }

  private static void awaitMembers(AkkaClusterManager manager, String... members) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(seenBy(manager)).containsExactly(members));
  }

  private static String query(AkkaClusterManager from, IpAddress to, String line) {
    return from.query(to, line, Duration.ofSeconds(1)).toCompletableFuture().join();
  }

  private static void awaitReply(AkkaClusterManager from, IpAddress to) {
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> query(from, to, "hello").equals("hello"));
  }
}
