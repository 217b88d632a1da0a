// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.jvici;

import io.selvedge.jvici.ViciPacket.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A subscription to VICI events, read on a dedicated virtual thread. If the connection is lost, the
 * subscription reconnects with backoff and registers again. Events that occur while it is
 * disconnected are lost.
 */
public final class ViciSubscription implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(ViciSubscription.class.getName());
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration MIN_BACKOFF = Duration.ofMillis(50);
  private static final Duration MAX_BACKOFF = Duration.ofSeconds(2);

  private final Path socket;
  private final List<String> events;
  private final Listener listener;
  private volatile boolean closed;
  private volatile @Nullable ViciConnection connection;

  /**
   * Receives VICI events on the subscription's thread, one call at a time. Implementations should
   * not block for long.
   */
  public interface Listener {
    void event(String name, ViciMessage message);

    /**
     * Called each time the subscription has registered with the daemon, including after a
     * reconnect. Earlier events may have been lost.
     */
    default void connected() {}
  }

  private ViciSubscription(Path socket, List<String> events, Listener listener) {
    this.socket = socket;
    this.events = List.copyOf(events);
    this.listener = listener;
  }

  static ViciSubscription start(Path socket, List<String> events, Listener listener) {
    var subscription = new ViciSubscription(socket, events, listener);
    Thread.ofVirtual().name("vici-events").start(subscription::run);
    return subscription;
  }

  private void run() {
    var backoff = MIN_BACKOFF;
    while (!closed) {
      try (var opened = ViciConnection.connect(socket, CONNECT_TIMEOUT)) {
        connection = opened;
        register(opened);
        backoff = MIN_BACKOFF;
        call(listener::connected);
        while (!closed) {
          var packet = opened.read();
          if (packet.kind() == Kind.EVENT) {
            call(() -> listener.event(packet.name(), packet.message()));
          }
        }
      } catch (IOException failure) {
        LOG.log(System.Logger.Level.DEBUG, "VICI event connection failed: " + failure.getMessage());
      }
      // Back off before reconnecting. close() does not interrupt the wait; the loop exits
      // afterwards.
      if (!closed) {
        LockSupport.parkNanos(backoff.toNanos());
      }
      backoff = backoff.multipliedBy(2);
      backoff = backoff.compareTo(MAX_BACKOFF) > 0 ? MAX_BACKOFF : backoff;
    }
  }

  private void register(ViciConnection opened) throws IOException {
    for (String event : events) {
      opened.write(ViciPacket.of(Kind.EVENT_REGISTER, event));
      var packet = opened.read();
      while (packet.kind() == Kind.EVENT) {
        var early = packet;
        call(() -> listener.event(early.name(), early.message()));
        packet = opened.read();
      }
      if (packet.kind() != Kind.EVENT_CONFIRM) {
        throw new ViciCommandException(event, "the IKE daemon does not support this event");
      }
    }
  }

  /**
   * Invokes a listener and logs any exception, so that a faulty listener does not stop the
   * subscription.
   */
  private static void call(Runnable call) {
    try {
      call.run();
    } catch (RuntimeException bug) {
      LOG.log(System.Logger.Level.ERROR, "VICI event listener failed", bug);
    }
  }

  @Override
  public void close() {
    closed = true;
    var open = connection;
    if (open != null) {
      open.close();
    }
  }
}
