// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.failure.FailureReporter;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.socket.DatagramListener;
import io.selvedge.socket.SocketOperations;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A STUN server (RFC 8489) that reports to nodes the external address and port of their datagrams.
 * It responds only to peers that have an established tunnel, and listens only on the local
 * addresses that those tunnels use. Not thread-safe.
 */
final class StunServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StunServer.class);
  private final FailureReporter failure =
      new FailureReporter("stun", "stop the process that uses the port");

  private final int port;
  private final Map<IpAddress, DatagramChannel> channels = new HashMap<>();

  private volatile Map<IpAddress, IpAddress> clients = Map.of();

  StunServer(int port) {
    this.port = port;
  }

  /**
   * Sets the allowed clients, and opens or closes sockets to match.
   *
   * @param allowed the source address of each allowed client, mapped to the local address that
   *     serves it
   */
  void serve(Map<IpAddress, IpAddress> allowed) {
    clients = allowed;
    var local = Set.copyOf(allowed.values());
    for (var address : List.copyOf(channels.keySet())) {
      if (!local.contains(address)) {
        SocketOperations.closeQuietly(channels.remove(address));
      }
    }
    local.stream().filter(address -> !channels.containsKey(address)).forEach(this::listen);
    if (channels.size() == local.size()) {
      failure.clear();
    }
  }

  private void listen(IpAddress local) {
    try {
      var channel = UdpChannels.bound(new InetSocketAddress(local.toInetAddress(), port));
      channels.put(local, channel);

      DatagramListener.start(
          channel, "stun", StunMessage.SIZE_MAX, (from, request) -> serve(channel, from, request));
    } catch (IOException failed) {
      failure.persists("cannot serve STUN to nodes behind NAT on UDP port " + port, failed);
    }
  }

  private void serve(DatagramChannel channel, InetSocketAddress from, Bytes request) {
    var response = StunMessage.response(request.toArray(), from);
    try {
      if (response != null && clients.containsKey(IpAddress.of(from.getAddress()))) {
        channel.send(response, from);
      }
    } catch (IOException failed) {
      LOG.debug("failed to send a STUN response to {}", from, failed);
    }
  }

  @Override
  public void close() {
    serve(Map.of());
  }
}
