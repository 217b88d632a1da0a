// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import static io.selvedge.membership.TestNodes.CLOUD1;
import static io.selvedge.membership.TestNodes.EDGE2;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.ExtendedActorSystem;
import akka.testkit.javadsl.TestKit;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a node in the Akka cluster cannot send messages in the name of another node. */
@Tag("integration")
class ArterySenderParserTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @ParameterizedTest
  @CsvSource({"false, ::1", "true, 127.0.77.11"})
  void acceptsForwardedMessageOnlyFromCloudNode(
      boolean senderIsCloud, IpAddress sender, @TempDir Path directory) throws IOException {
    try (var nodes = new TestNodes(directory)) {
      var mailboxes = new MailboxLimiter(_ -> {});
      mailboxes.joinLimiter().exempt(senderIsCloud ? List.of(CLOUD1, sender) : List.of(CLOUD1));
      var local =
          ActorSystem.create(
              "selvedge",
              mailboxes
                  .setup(AkkaClusterConfig.render(nodes.cloud(CLOUD1), AkkaClusterComponent.NONE))
                  .and(nodes.peers));
      var remote = TestNodes.system(nodes.edge(sender));
      try {
        var receiver = new TestKit(local);
        var to =
            actor(remote, CLOUD1, nodes.port, receiver.getRef().path().toStringWithoutAddress());
        var own = new TestKit(remote).getRef();
        var largeMessage = "own".repeat(15_000);
        to.tell(largeMessage, own);
        receiver.expectMsg(TIMEOUT, largeMessage);

        to.tell("passed on", actor(remote, EDGE2, nodes.port, "/user/asker"));
        await()
            .atMost(TIMEOUT)
            .until(() -> {
              to.tell("later", own);
              return receiver.msgAvailable();
            });
        receiver.expectMsg(senderIsCloud ? "passed on" : "later");
      } finally {
        TestKit.shutdownActorSystem(remote);
        TestKit.shutdownActorSystem(local);
      }
    }
  }

  @Test
  void rejectsInvalidFrame() {
    assertThatThrownBy(() -> new ArterySenderParser(64).read(frame(65)))
        .hasMessage("invalid Artery frame length: 65 bytes");
    assertThatThrownBy(() -> new ArterySenderParser(64).read(frame(3)))
        .hasMessageContaining("failed to parse the sender");
  }

  @Test
  void parsesFrameWhenLastByteArrives() throws IOException {
    var senders = new ArterySenderParser(64);
    var bytes = frame(3);
    int last = bytes.limit() - 1;
    for (int i = 0; i < last; i++) {
      assertThat(senders.read(bytes.slice(i, 1))).isEmpty();
    }
    assertThatThrownBy(() -> senders.read(bytes.slice(last, 1)))
        .hasMessageContaining("failed to parse the sender");
  }

  private static ByteBuffer frame(int size) {
    return ByteBuffer.allocate(9 + size).put(5, (byte) size);
  }

  private static ActorRef actor(ActorSystem from, IpAddress node, int port, String path) {
    return ((ExtendedActorSystem) from)
        .provider()
        .resolveActorRef("akka://selvedge@%s:%d%s".formatted(node, port, path));
  }
}
