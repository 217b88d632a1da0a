// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.socket.DatagramListener;
import io.selvedge.socket.SocketOperations;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes IKE daemons with a request for a nonexistent IKE version. Every daemon replies with {@code
 * INVALID_MAJOR_VERSION} and stores no state (RFC 7296, 2.5), so a probe costs each end one small
 * datagram. The socket is opened for the first probe and stays open until {@link #close}.
 */
public final class UdpIkeProber implements IkeProber {
  private static final Logger LOG = LoggerFactory.getLogger(UdpIkeProber.class);

  /** The length of the IKE header (RFC 7296, 3.1). A probe consists of this header only. */
  static final int HEADER_LENGTH = 28;

  private static final int IKE_PORT = 500;
  private static final int NON_ESP_MARKER_LENGTH = 4;
  private static final byte VERSION_3_0 = 0x30;
  private static final byte IKE_SA_INIT = 34;
  private static final byte FLAG_INITIATOR = 0x08;
  private static final byte FLAG_RESPONSE = 0x20;
  private static final int VERSION_OFFSET = 17;
  private static final int EXCHANGE_OFFSET = 18;
  private static final int FLAGS_OFFSET = 19;
  private static final int LENGTH_OFFSET = 24;

  /** The size of the receive buffer, which exceeds the part of a reply that is parsed. */
  private static final int MAX_REPLY_SIZE = 256;

  /** The maximum number of pending probes. Replies to older probes are ignored. */
  private static final int MAX_PENDING = 1_024;

  private final @Nullable IpAddress source;
  private final Consumer<IkeEndpoint> onReply;
  private final SecureRandom random = new SecureRandom();

  /** The endpoint of each pending probe, by the SPI that its reply will contain, oldest first. */
  private final Map<Long, IkeEndpoint> pending =
      Collections.synchronizedMap(
          new LinkedHashMap<>() {
            @Override
            protected boolean removeEldestEntry(Map.Entry<Long, IkeEndpoint> eldest) {
              return size() > MAX_PENDING;
            }
          });

  private @Nullable DatagramChannel channel;

  /**
   * Creates a prober that sends from any local address. {@code onReply} may be called from any
   * thread.
   */
  public UdpIkeProber(Consumer<IkeEndpoint> onReply) {
    this(null, onReply);
  }

  /**
   * Creates a prober that sends from the given local address, or from any local address if {@code
   * source} is null.
   */
  public UdpIkeProber(@Nullable IpAddress source, Consumer<IkeEndpoint> onReply) {
    this.source = source;
    this.onReply = onReply;
  }

  @Override
  public synchronized void probe(IkeEndpoint endpoint) {
    long spi = random.nextLong() | 1;
    pending.put(spi, endpoint);
    try {
      var message = message(spi, endpoint.port());
      var to = UdpChannels.of(endpoint);
      channel().send(message, to);
    } catch (IOException failed) {
      LOG.debug("failed to send an IKE probe to {}", endpoint, failed);
    }
  }

  @Override
  public synchronized void close() {
    SocketOperations.closeQuietly(channel);
    channel = null;
  }

  /**
   * Builds a probe. On every port other than 500, four zero bytes mark the datagram as IKE rather
   * than ESP (RFC 3948, 2.2).
   */
  private static ByteBuffer message(long spi, int port) {
    int marker = port == IKE_PORT ? 0 : NON_ESP_MARKER_LENGTH;
    return ByteBuffer.allocate(marker + HEADER_LENGTH)
        .putLong(marker, spi)
        .put(marker + VERSION_OFFSET, VERSION_3_0)
        .put(marker + EXCHANGE_OFFSET, IKE_SA_INIT)
        .put(marker + FLAGS_OFFSET, FLAG_INITIATOR)
        .putInt(marker + LENGTH_OFFSET, HEADER_LENGTH);
  }

  /**
   * Returns the open channel, and reopens it if necessary. The channel is closed when a thread is
   * interrupted while sending a probe.
   */
  private DatagramChannel channel() throws IOException {
    var open = channel;
    if (open == null || !open.isOpen()) {
      open =
          UdpChannels.bound(
              source == null
                  ? new InetSocketAddress(0)
                  : UdpChannels.of(new IkeEndpoint(source, 0)));
      channel = open;
      DatagramListener.start(open, "ike-prober", MAX_REPLY_SIZE, this::receive);
    }
    return open;
  }

  private void receive(InetSocketAddress from, Bytes datagram) {
    int marker = from.getPort() == IKE_PORT ? 0 : NON_ESP_MARKER_LENGTH;
    if (datagram.size() < marker + HEADER_LENGTH) {
      return;
    }
    var message = ByteBuffer.wrap(datagram.toArray());
    var endpoint = pending.get(message.getLong(marker));
    if (endpoint != null
        && (message.get(marker + FLAGS_OFFSET) & FLAG_RESPONSE) != 0
        && endpoint.port() == from.getPort()
        && endpoint.address().equals(IpAddress.of(from.getAddress()))) {
      pending.remove(message.getLong(marker));
      onReply.accept(endpoint);
    }
  }
}
