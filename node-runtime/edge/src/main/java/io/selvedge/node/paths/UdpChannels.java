// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.paths.IkeEndpoint;
import io.selvedge.socket.SocketOperations;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;

/** Helpers for opening and closing the sockets that {@link NatTraversal} uses. */
final class UdpChannels {

  private UdpChannels() {}

  static DatagramChannel bound(InetSocketAddress local) throws IOException {

    var channel = DatagramChannel.open();
    try {
      return channel.bind(local);
    } catch (IOException failed) {
      SocketOperations.closeQuietly(channel);
      throw failed;
    }
  }

  static InetSocketAddress of(IkeEndpoint endpoint) {
    return new InetSocketAddress(endpoint.address().toInetAddress(), endpoint.port());
  }
}
