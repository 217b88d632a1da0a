// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.jvici;

import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A connection to the VICI socket that reads and writes length-prefixed packets. The methods block.
 * Not thread-safe.
 */
final class ViciConnection implements AutoCloseable {
  private static final int MAX_FRAME_BYTES = 512 * 1024;

  private final SocketChannel channel;

  /**
   * Null until the first read with a timeout, after which the channel is non-blocking. A timer for
   * each read would wake another thread twice.
   */
  private @Nullable Selector selector;

  private ViciConnection(SocketChannel channel) {
    this.channel = channel;
  }

  /**
   * Connects to the VICI socket. The timeout is needed because connecting blocks while the accept
   * queue of a hung daemon is full.
   */
  static ViciConnection connect(Path socket, Duration timeout) throws IOException {
    var channel = SocketChannel.open(StandardProtocolFamily.UNIX);
    var connection = new ViciConnection(channel);
    try {
      connection.connect(UnixDomainSocketAddress.of(socket), timeout);
      return connection;
    } catch (IOException failure) {
      connection.close();
      throw new IOException(
          "failed to connect to the IKE daemon at %s: %s".formatted(socket, failure.getMessage()),
          failure);
    }
  }

  static ViciConnection of(SocketChannel channel) {
    return new ViciConnection(channel);
  }

  void write(ViciPacket packet) throws IOException {
    byte[] bytes = packet.encode();
    if (bytes.length > MAX_FRAME_BYTES) {
      throw new IllegalArgumentException(
          "VICI packet '%s' has %d bytes, but the limit is %d"
              .formatted(packet.name(), bytes.length, MAX_FRAME_BYTES));
    }
    var frame = ByteBuffer.allocate(4 + bytes.length).putInt(bytes.length).put(bytes).flip();
    while (frame.hasRemaining()) {
      if (channel.write(frame) == 0) {
        await(SelectionKey.OP_WRITE, null);
      }
    }
  }

  /** Blocks until the next packet arrives, without a timeout. */
  ViciPacket read() throws IOException {
    return readPacket(null);
  }

  private ViciPacket readPacket(@Nullable Deadline deadline) throws IOException {
    int length = readFully(ByteBuffer.allocate(4), deadline).getInt();
    if (length < 1 || length > MAX_FRAME_BYTES) {
      throw new ProtocolException("invalid VICI frame length " + Integer.toUnsignedString(length));
    }
    return ViciPacket.decode(readFully(ByteBuffer.allocate(length), deadline).array());
  }

  /**
   * Blocks until the next packet arrives or the timeout expires. A timeout closes the connection.
   */
  ViciPacket read(Duration timeout) throws IOException {
    if (selector == null) {
      selector = Selector.open();
      channel.configureBlocking(false);
    }
    return readPacket(new Deadline(timeout, System.nanoTime() + timeout.toNanos()));
  }

  /** The value of {@link System#nanoTime} at which a timeout expires. */
  private record Deadline(Duration timeout, long nanos) {}

  private static SocketTimeoutException timedOut(Duration timeout) {
    return new SocketTimeoutException("no response within " + timeout.toMillis() + " ms");
  }

  private void connect(UnixDomainSocketAddress address, Duration timeout) throws IOException {
    var watchdog =
        ForkJoinPool.commonPool().schedule(this::close, timeout.toMillis(), TimeUnit.MILLISECONDS);
    try {
      channel.connect(address);
    } catch (ClosedChannelException closedByWatchdog) {
      var timedOut = timedOut(timeout);
      timedOut.initCause(closedByWatchdog);
      throw timedOut;
    } finally {
      watchdog.cancel(false);
    }
  }

  private ByteBuffer readFully(ByteBuffer buffer, @Nullable Deadline deadline) throws IOException {
    while (buffer.hasRemaining()) {
      int read = channel.read(buffer);
      if (read < 0) {
        throw new EOFException("the IKE daemon closed the connection");
      } else if (read == 0) {
        await(SelectionKey.OP_READ, deadline);
      }
    }
    return buffer.flip();
  }

  /** Waits until the non-blocking channel may be ready for an operation. */
  private void await(int operation, @Nullable Deadline deadline) throws IOException {
    long millis = 0; // no timeout
    if (deadline != null) {
      millis = Math.ceilDiv(deadline.nanos() - System.nanoTime(), 1_000_000);
      if (millis <= 0) {
        close();
        throw timedOut(deadline.timeout());
      }
    }
    var waiting = Objects.requireNonNull(selector);
    channel.register(waiting, operation);
    waiting.select(_ -> {}, millis);
    if (Thread.currentThread().isInterrupted()) {
      close();
      throw new ClosedByInterruptException();
    }
  }

  @Override
  public void close() {
    try (var _ = selector) {
      channel.close();
    } catch (IOException nothingLeftToClose) {
      // The file descriptor is released even if close(2) fails.
    }
  }
}
