// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.socket;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class DatagramListenerTest {
  /** A failure while handling one datagram must not stop the listener. */
  @Test
  void keepsListeningAfterHandlerThrows() throws IOException, InterruptedException {
    var received = new LinkedBlockingQueue<String>();
    var loopback = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (var channel = DatagramChannel.open().bind(loopback);
        var sender = DatagramChannel.open().bind(loopback)) {
      DatagramListener.start(
          channel,
          "test-datagrams",
          4,
          (from, datagram) -> received.add(handle(sender, from, datagram)));
      for (var text : new String[] {"bad", "deep", "good", "longer"}) {
        sender.send(UTF_8.encode(text), channel.getLocalAddress());
      }
      assertThat(received.poll(30, TimeUnit.SECONDS)).isEqualTo("good");
      assertThat(received.poll(30, TimeUnit.SECONDS)).isEqualTo("long");
    }
  }

  private static String handle(DatagramChannel sender, InetSocketAddress from, Bytes datagram) {
    try {
      assertThat(from).isEqualTo(sender.getLocalAddress());
    } catch (IOException closed) {
      throw new AssertionError(closed);
    }
    var text = new String(datagram.toArray(), UTF_8);
    if (text.equals("bad")) {
      throw new IllegalArgumentException("simulated failure");
    }
    if (text.equals("deep")) {
      throw new StackOverflowError("simulated failure");
    }
    return text;
  }
}
