// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.jvici;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.jvici.ViciPacket.Kind;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class ViciClientTest {
  private static final ViciMessage YES = ViciMessage.builder().put("success", "yes").build();

  @TempDir Path dir;
  private Path socket;
  private FakeDaemon daemon;
  private ViciClient client;

  @BeforeEach
  void start() throws IOException {
    socket = dir.resolve("vici");
    daemon = daemon();
    client = new ViciClient(socket, Duration.ofSeconds(5));
  }

  private FakeDaemon daemon() throws IOException {
    return new FakeDaemon(socket, "list-sa", "ike-updown", "child-updown")
        .answer("version", _ -> ViciMessage.builder().put("version", "5.9.8").build())
        .answer("echo", request -> request);
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    daemon.close();
  }

  @Test
  void returnsResponseToCommand() throws IOException {
    var request = ViciMessage.builder().put("data", new byte[] {0, 1, -1}).build();

    assertThat(client.call("version").text("version")).isEqualTo("5.9.8");
    assertThat(client.call("echo", request)).isEqualTo(request);
  }

  @Test
  void includesDaemonErrorInException() {
    daemon.answer(
        "load-conn",
        _ -> ViciMessage.builder().put("success", "no").put("errmsg", "bad proposal").build());

    assertThatThrownBy(() -> client.call("load-conn"))
        .isInstanceOf(ViciCommandException.class)
        .hasMessage("load-conn: bad proposal");
    assertThatThrownBy(() -> client.call("nonsense"))
        .isInstanceOf(ViciCommandException.class)
        .hasMessageContaining("does not support this command");
  }

  @Test
  @Timeout(60)
  void timesOutWhenDaemonAcceptQueueIsFull() throws IOException {
    var hung = dir.resolve("hung");
    try (var listening = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      listening.bind(UnixDomainSocketAddress.of(hung), 1);
      for (int i = 0; i < 5; i++) {
        try (var caller = new ViciClient(hung, Duration.ofMillis(100))) {
          assertThatThrownBy(() -> caller.call("version"))
              .isInstanceOf(IOException.class)
              .hasMessageContaining("no response within 100 ms");
        }
      }
    }
  }

  @Test
  void collectsEventsStreamedBeforeResponse() throws IOException {
    var one = ViciMessage.builder().put("n", "1").build();
    var two = ViciMessage.builder().put("n", "2").build();
    daemon.stream(
        "list-sas",
        List.of(
            new ViciPacket(Kind.EVENT, "list-sa", one),
            new ViciPacket(Kind.EVENT, "list-sa", two)));

    assertThat(client.stream("list-sas", "list-sa", ViciMessage.EMPTY)).containsExactly(one, two);
    assertThat(client.stream("list-sas", "list-sa", ViciMessage.EMPTY)).containsExactly(one, two);
    assertThat(daemon.received.stream().filter(packet -> packet.kind() == Kind.EVENT_REGISTER))
        .hasSize(1);
    assertThat(client.call("version").text("version")).isEqualTo("5.9.8");
    assertThatThrownBy(() -> client.stream("list-sas", "no-such", ViciMessage.EMPTY))
        .isInstanceOf(ViciCommandException.class);
  }

  @Test
  void abortsStreamThatExceedsEventLimit() throws IOException {
    var one = new ViciPacket(Kind.EVENT, "list-sa", ViciMessage.EMPTY);
    daemon.stream("list-sas", Collections.nCopies(ViciClient.MAX_STREAMED_EVENTS + 1, one));
    assertThatThrownBy(() -> client.stream("list-sas", "list-sa", ViciMessage.EMPTY))
        .hasMessageContaining("streamed too many events");
    assertThat(client.call("version").text("version")).isEqualTo("5.9.8");
  }

  @Test
  void reregistersForStreamAfterDaemonRestart() throws IOException {
    var sa = new ViciPacket(Kind.EVENT, "list-sa", ViciMessage.EMPTY);
    daemon.stream("list-sas", List.of(sa));
    client.stream("list-sas", "list-sa", ViciMessage.EMPTY);
    daemon.close();
    daemon = daemon().stream("list-sas", List.of(sa));

    assertThat(client.stream("list-sas", "list-sa", ViciMessage.EMPTY)).hasSize(1);
    assertThat(daemon.listening("list-sa")).isTrue();
  }

  @Test
  void reconnectsAfterDaemonRestart() throws IOException {
    client.call("version");
    daemon.close();
    assertThatThrownBy(() -> client.call("version"))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(socket.toString());

    daemon = daemon();

    assertThat(client.call("version").text("version")).isEqualTo("5.9.8");
  }

  @Test
  void reconnectsTransparentlyBetweenCalls() throws IOException {
    client.call("version");
    daemon.close();
    daemon = daemon();

    assertThat(client.call("version").text("version")).isEqualTo("5.9.8");
  }

  @Test
  void reconnectsAfterTimeout() throws IOException {
    var hang = new CountDownLatch(1);
    var calls = new AtomicInteger();
    daemon.answer("slow", _ -> calls.getAndIncrement() == 0 ? hanging(hang) : YES);
    try (var shortTimeoutClient = new ViciClient(socket, Duration.ofMillis(200))) {
      assertThatThrownBy(() -> shortTimeoutClient.call("slow"))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("slow: no response within 200 ms");
      // A slow host can also miss the timeout, but the hung connection would never respond.
      await()
          .ignoreExceptionsMatching(
              failure -> String.valueOf(failure.getMessage()).contains("no response within"))
          .until(() -> shortTimeoutClient.call("slow"), YES::equals);
    } finally {
      hang.countDown();
    }
  }

  private static ViciMessage hanging(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
    return YES;
  }

  @Test
  void deliversEventsAndReregistersAfterDisconnect() throws IOException {
    var received = new CopyOnWriteArrayList<String>();
    var connected = new AtomicInteger();
    var listener =
        new ViciSubscription.Listener() {
          @Override
          public void event(String name, ViciMessage message) {
            received.add(name + " " + message.text("up"));
            if ("bug".equals(message.text("up"))) {
              throw new IllegalStateException("injected listener failure");
            }
          }

          @Override
          public void connected() {
            connected.incrementAndGet();
          }
        };
    try (var _ = client.listen(List.of("ike-updown", "child-updown"), listener)) {
      await().until(() -> connected.get() == 1);
      daemon.raise("ike-updown", ViciMessage.builder().put("up", "bug").build());
      daemon.raise("child-updown", ViciMessage.EMPTY);
      await()
          .untilAsserted(
              () -> assertThat(received).containsExactly("ike-updown bug", "child-updown null"));

      daemon.disconnectClients();
      await().until(() -> connected.get() == 2);
      daemon.raise("ike-updown", ViciMessage.builder().put("up", "yes").build());
      await().untilAsserted(() -> assertThat(received).hasSize(3));
    }
    await().until(() -> !daemon.listening("ike-updown"));
  }
}
