// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.paths.IkeEndpoint;
import io.selvedge.paths.StunResult;
import io.selvedge.plan.HostNetworkSettings;
import io.selvedge.socket.DatagramListener;
import io.selvedge.socket.SocketOperations;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends STUN requests and hole punching datagrams that appear to come from the IKE daemon for
 * direct tunnels, so that they use the daemon's NAT mapping. The daemon cannot share its socket, so
 * Selvedge's nftables rules translate {@link HostNetworkSettings#PUNCH_PORT} to the daemon's port,
 * and back for the responses. Not thread-safe.
 */
final class NatTraversalSocket implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(NatTraversalSocket.class);

  /** A NAT keepalive packet, which every IKE daemon ignores (RFC 3948, 2.3). */
  private static final byte[] KEEPALIVE = {(byte) 0xff};

  private final DatagramChannel channel;
  private final SecureRandom random = new SecureRandom();

  /** The transaction id of the pending request to each STUN server. */
  private final Map<IpAddress, Bytes> pending = new ConcurrentHashMap<>();

  /**
   * Opens the socket on the given UDP port.
   *
   * @param onResult receives each STUN result, on the socket's own thread
   */
  NatTraversalSocket(int port, Consumer<StunResult> onResult) throws IOException {
    this.channel = UdpChannels.bound(new InetSocketAddress(port));
    DatagramListener.start(
        channel,
        "stun-client",
        StunMessage.SIZE_MAX,
        (from, answer) -> {
          var server = IpAddress.of(from.getAddress());
          var id = pending.get(server);
          var result = id == null ? null : StunMessage.read(answer.toArray(), id.toArray(), server);
          if (result != null) {
            onResult.accept(result);
          }
        });
  }

  /** Sends a datagram that opens this node's NAT for packets from the given endpoint. */
  void punch(IkeEndpoint to) {
    send(ByteBuffer.wrap(KEEPALIVE), to);
  }

  /**
   * Sends a binding request to each STUN server without waiting for the responses. Responses to
   * earlier requests are ignored from now on.
   */
  void query(Collection<IpAddress> servers, int port) {
    pending.clear();
    for (var server : servers) {
      var id = new byte[StunMessage.ID_SIZE];
      random.nextBytes(id);
      pending.put(server, Bytes.of(id));
      send(StunMessage.request(id), new IkeEndpoint(server, port));
    }
  }

  private void send(ByteBuffer datagram, IkeEndpoint to) {
    try {
      channel.send(datagram, UdpChannels.of(to));
    } catch (IOException failed) {
      LOG.debug("failed to send a datagram to {}", to, failed);
    }
  }

  @Override
  public void close() {
    SocketOperations.closeQuietly(channel);
  }
}
