// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.jvici;

import io.selvedge.jvici.ViciPacket.Kind;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Sends VICI commands to one strongSwan daemon over a persistent connection, which is opened on
 * first use.
 *
 * <p>Thread-safe. Calls are serialized, because the protocol allows only one command at a time.
 * After a connection failure, the next call reconnects. A command is resent only if the daemon
 * cannot have received it.
 */
public final class ViciClient implements AutoCloseable {
  /**
   * The maximum number of events in one streamed response, which is more than any daemon
   * legitimately sends.
   */
  static final int MAX_STREAMED_EVENTS = 100_000;

  private final Path socket;
  private final Duration timeout;
  private final ReentrantLock lock = new ReentrantLock();
  private final Set<String> registered = new HashSet<>();
  private @Nullable ViciConnection connection;

  /**
   * Creates a client without connecting to the daemon.
   *
   * @param timeout the timeout for connecting, for each response, and for each packet of a streamed
   *     response
   */
  public ViciClient(Path socket, Duration timeout) {
    this.socket = socket;
    this.timeout = timeout;
  }

  public ViciMessage call(String command) throws IOException {
    return call(command, ViciMessage.EMPTY);
  }

  /**
   * Sends a command and returns the daemon's response.
   *
   * @throws ViciCommandException if the response has {@code success = no}, or the command is
   *     unknown
   */
  public ViciMessage call(String command, ViciMessage request) throws IOException {
    lock.lock();
    try {
      send(new ViciPacket(Kind.COMMAND, command, request));
      return response(command, receiveSkippingEvents(command));
    } finally {
      lock.unlock();
    }
  }

  /**
   * Sends a command and returns, in order, the events that the daemon streams before its response.
   */
  public List<ViciMessage> stream(String command, String event, ViciMessage request)
      throws IOException {
    lock.lock();
    try {
      sendStreaming(new ViciPacket(Kind.COMMAND, command, request), event);
      var streamed = new ArrayList<ViciMessage>();
      var packet = receive(command);
      while (packet.kind() == Kind.EVENT) {
        if (streamed.size() == MAX_STREAMED_EVENTS) {
          disconnect();
          throw new ProtocolException(command + ": the IKE daemon streamed too many events");
        }
        streamed.add(packet.message());
        packet = receive(command);
      }
      response(command, packet);
      return streamed;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Sends a streaming command, registering for its event once per connection. The daemon streams
   * events only to registered clients.
   */
  private void sendStreaming(ViciPacket request, String event) throws IOException {
    var existing = connection;
    if (existing != null && registered.contains(event)) {
      try {
        existing.write(request);
        return;
      } catch (IOException stale) {
        disconnect();
      }
    }
    send(ViciPacket.of(Kind.EVENT_REGISTER, event));
    awaitConfirmation(event);
    registered.add(event);
    send(request);
  }

  /**
   * Subscribes to events on a separate connection. The subscription survives daemon restarts and
   * lasts until it is closed.
   */
  public ViciSubscription listen(List<String> events, ViciSubscription.Listener listener) {
    return ViciSubscription.start(socket, events, listener);
  }

  private void awaitConfirmation(String event) throws IOException {
    var packet = receive(event);
    if (packet.kind() == Kind.EVENT_UNKNOWN) {
      throw new ViciCommandException(event, "the IKE daemon does not support this event");
    }
    if (packet.kind() != Kind.EVENT_CONFIRM) {
      throw unexpected(event, packet);
    }
  }

  private ViciMessage response(String command, ViciPacket packet) throws IOException {
    return switch (packet.kind()) {
      case RESPONSE -> {
        if ("no".equals(packet.message().text("success"))) {
          throw new ViciCommandException(
              command, packet.message().text("errmsg", "rejected without an error message"));
        }
        yield packet.message();
      }
      case COMMAND_UNKNOWN ->
          throw new ViciCommandException(command, "the IKE daemon does not support this command");
      case COMMAND, EVENT_REGISTER, EVENT_UNREGISTER, EVENT_CONFIRM, EVENT_UNKNOWN, EVENT ->
          throw unexpected(command, packet);
    };
  }

  /**
   * Returns the next packet that is not an event. Stray events are possible because an event stays
   * registered after a streaming command was rejected.
   */
  private ViciPacket receiveSkippingEvents(String command) throws IOException {
    var packet = receive(command);
    while (packet.kind() == Kind.EVENT) {
      packet = receive(command);
    }
    return packet;
  }

  private ProtocolException unexpected(String operation, ViciPacket packet) {
    disconnect();
    return new ProtocolException(operation + ": unexpected VICI packet " + packet.kind());
  }

  private void send(ViciPacket packet) throws IOException {
    var existing = connection;
    if (existing != null) {
      try {
        existing.write(packet);
        return;
      } catch (IOException stale) {
        disconnect();
      }
    }
    var opened = ViciConnection.connect(socket, timeout);
    connection = opened;
    try {
      opened.write(packet);
    } catch (IOException failure) {
      disconnect();
      throw failure;
    }
  }

  private ViciPacket receive(String command) throws IOException {
    var open = connection;
    if (open == null) {
      throw new IOException(command + ": the connection is closed");
    }
    try {
      return open.read(timeout);
    } catch (SocketTimeoutException timedOut) {
      disconnect();
      throw new IOException(
          "%s: %s on %s; check whether the IKE daemon is suspended or overloaded"
              .formatted(command, timedOut.getMessage(), socket),
          timedOut);
    } catch (IOException failure) {
      disconnect();
      throw new IOException(
          "%s: %s (%s)".formatted(command, failure.getMessage(), socket), failure);
    }
  }

  private void disconnect() {
    var open = connection;
    connection = null;
    registered.clear();
    if (open != null) {
      open.close();
    }
  }

  /** Closes the connection to the daemon. A later call opens a new connection. */
  @Override
  public void close() {
    lock.lock();
    try {
      disconnect();
    } finally {
      lock.unlock();
    }
  }
}
