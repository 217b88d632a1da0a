// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import static io.selvedge.membership.TestNodes.CLOUD1;
import static io.selvedge.membership.TestNodes.EDGE1;
import static io.selvedge.membership.TestNodes.EDGE2;
import static io.selvedge.membership.TestNodes.EDGE3;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import akka.actor.ActorRef;
import akka.actor.typed.ActorSystem;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests queries between nodes over real TLS on loopback. */
@Tag("cluster")
class NodeQueryResponderIT {
  @TempDir private Path directory;
  private TestNodes nodes;

  @BeforeEach
  void open() {
    nodes = new TestNodes(directory);
  }

  @AfterEach
  void close() {
    nodes.close();
  }

  @Test
  void answersOnlyAuthorizedNodes() throws IOException {
    var cloud = nodes.start(nodes.cloud(CLOUD1));
    var other = nodes.start(nodes.edge(EDGE2));
    nodes.start(
        nodes.edge(EDGE1),
        new NodeQueryResponder(
            (requester, line) -> requester.equals(CLOUD1) ? requester + " sent " + line : ""));
    await()
        .atMost(Duration.ofSeconds(30))
        .ignoreExceptions()
        .untilAsserted(() -> assertThat(ask(cloud, EDGE1, 2)).isEqualTo("127.0.77.10 sent hello"));
    await().until(() -> !other.uptime().isZero());
    assertThatThrownBy(() -> ask(other, EDGE1, 2)).isInstanceOf(CompletionException.class);
    assertThatThrownBy(() -> ask(cloud, EDGE3, 1)).isInstanceOf(CompletionException.class);
    assertThatThrownBy(() -> ask(cloud, EDGE3, 20))
        .as("a second query to an unresponsive node fails fast")
        .hasRootCauseInstanceOf(ConnectException.class);
  }

  @Test
  void failsPendingQueryWhenActorSystemRestarts() throws IOException {
    var cloud = nodes.start(nodes.cloud(CLOUD1));
    await().atMost(Duration.ofSeconds(30)).until(() -> !cloud.uptime().isZero());
    var answer = cloud.query(EDGE3, "hello", Duration.ofSeconds(5)).toCompletableFuture();
    cloud.kill();
    await().atMost(Duration.ofSeconds(20)).until(answer::isCompletedExceptionally);
  }

  @Test
  void messagesOfUnexpectedTypesStopNoActor() throws IOException {
    var edge = new CompletableFuture<ActorSystem<?>>();
    var capture =
        new AkkaClusterComponent() {
          @Override
          public void startOn(ActorSystem<?> system) {
            edge.complete(system);
          }
        };
    var cloud = nodes.start(nodes.cloud(CLOUD1));
    nodes.start(nodes.edge(EDGE1), capture.and(new NodeQueryResponder((_, line) -> line)));
    var system = edge.orTimeout(30, TimeUnit.SECONDS).join();
    await()
        .atMost(Duration.ofSeconds(30))
        .ignoreExceptions()
        .until(() -> ask(cloud, EDGE1, 2).equals("hello"));

    var supervisorLog = (Logger) LoggerFactory.getLogger("akka.actor.typed.Behavior$");
    var level = supervisorLog.getLevel();
    supervisorLog.setLevel(Level.ERROR);
    try (var log = new ClusterLogCapture()) {
      for (var path : List.of("/user", "/user/*", "/system/cluster?*")) {
        var actors = system.classicSystem().actorSelection(path);
        actors.tell(42, ActorRef.noSender());
        actors.tell("no sender", ActorRef.noSender());
      }
      await().during(Duration.ofSeconds(1)).until(() -> log.containing("failure").isEmpty());
      assertThat(ask(cloud, EDGE1, 10)).isEqualTo("hello");
    } finally {
      supervisorLog.setLevel(level);
    }
  }

  private static String ask(AkkaClusterManager from, IpAddress node, int seconds) {
    return from.query(node, "hello", Duration.ofSeconds(seconds)).toCompletableFuture().join();
  }
}
