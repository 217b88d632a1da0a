// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.paths.PathQuality;
import io.selvedge.socket.SocketOperations;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A TCP connection that transports IKE and ESP datagrams (RFC 9329, sections 3 and 4). The client
 * first sends a fixed prefix, and each datagram is preceded by its length. One thread may read
 * while another thread writes.
 */
final class IkeTcpStream implements DatagramConnection {
  /**
   * The datagram size limit, which exceeds the size of any tunnel packet. An oversized outgoing
   * datagram is dropped, and an oversized incoming datagram closes the connection.
   */
  static final int DATAGRAM_MAX = 2_048;

  /**
   * The time without inbound data after which the connection is considered broken, if it is new or
   * if several datagrams are unanswered.
   */
  private static final int READ_TIMEOUT_MILLIS = 10_000;

  /** The number of read timeouts after which an idle connection is closed. */
  private static final int MAX_IDLE_TIMEOUTS = 6;

  private static final int MAX_UNANSWERED = 4;
  private static final byte[] PREFIX = "IKETCP".getBytes(StandardCharsets.US_ASCII);

  /**
   * The size of the socket's send buffer. A larger buffer would only delay packets and hide
   * congestion from the TCP connections inside the tunnel.
   */
  private static final int SEND_BUFFER_SIZE = 256 * 1024;

  private final Socket socket;
  private final DataInputStream in;
  private final OutputStream out;

  /** The number of datagrams written since the last read. A new connection must not be idle. */
  private final AtomicInteger unanswered = new AtomicInteger(MAX_UNANSWERED);

  private volatile long suspectAt = System.nanoTime();

  /**
   * Creates a stream.
   *
   * @param outer the socket itself, or the TLS socket on top of it. Only the plain socket is
   *     closed, because closing TLS can block.
   */
  private IkeTcpStream(Socket socket, Socket outer) throws IOException {
    this.socket = socket;
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(READ_TIMEOUT_MILLIS);
    socket.setSendBufferSize(SEND_BUFFER_SIZE);
    this.in = new DataInputStream(new BufferedInputStream(outer.getInputStream()));
    this.out = outer.getOutputStream();
  }

  static IkeTcpStream connected(Socket socket, Socket outer) throws IOException {
    var stream = new IkeTcpStream(socket, outer);
    stream.out.write(PREFIX);
    return stream;
  }

  /** Checks the prefix, whose first bytes the caller has already read. */
  static IkeTcpStream accepted(Socket socket, Socket outer, byte[] start) throws IOException {
    var stream = new IkeTcpStream(socket, outer);
    var prefix = Arrays.copyOf(start, PREFIX.length);
    stream.in.readNBytes(prefix, start.length, PREFIX.length - start.length);
    if (!Arrays.equals(prefix, PREFIX)) {
      throw new IOException("the TCP connection does not start with the IKETCP prefix (RFC 9329)");
    }
    return stream;
  }

  /** Writes one datagram. One-byte NAT keepalives are skipped, because only UDP needs them. */
  @Override
  public void write(byte[] datagram, int length) throws IOException {
    if (length > 1 && length < DATAGRAM_MAX) {
      if (unanswered.incrementAndGet() == MAX_UNANSWERED) {
        suspectAt = System.nanoTime();
      }
      out.write(
          ByteBuffer.allocate(Short.BYTES + length)
              .putShort((short) (Short.BYTES + length))
              .put(datagram, 0, length)
              .array());
    }
  }

  @Override
  public ByteBuffer read() throws IOException {
    int length = (awaitByte() << Byte.SIZE | in.readUnsignedByte()) - Short.BYTES;
    unanswered.set(0);
    if (length < 0 || length >= DATAGRAM_MAX) {
      throw new IOException("invalid datagram length in the TCP stream: " + length + " bytes");
    }
    var datagram = new byte[length];
    in.readFully(datagram);
    return ByteBuffer.wrap(datagram);
  }

  private int awaitByte() throws IOException {
    for (int timeouts = 1; ; timeouts++) {

      try {
        return in.readUnsignedByte();
      } catch (SocketTimeoutException idle) {
        long waitedMillis = (System.nanoTime() - suspectAt) / 1_000_000;
        if (timeouts == MAX_IDLE_TIMEOUTS
            || (unanswered.get() >= MAX_UNANSWERED && waitedMillis > PathQuality.STALL_MILLIS)) {
          throw idle;
        }
      }
    }
  }

  @Override
  public void close() {
    SocketOperations.closeQuietly(socket);
  }
}
