// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.paths.IkeEndpoint;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Helpers for opening and closing the sockets that {@link NatTraversal} uses. */
final class UdpChannels {
  private static final Logger LOG = LoggerFactory.getLogger(UdpChannels.class);

  private UdpChannels() {}

  static DatagramChannel bound(InetSocketAddress local) throws IOException {

    var channel = DatagramChannel.open();
    try {
      return channel.bind(local);
    } catch (IOException failed) {
      close(channel);
      throw failed;
    }
  }

  static InetSocketAddress of(IkeEndpoint endpoint) {
    return new InetSocketAddress(endpoint.address().toInetAddress(), endpoint.port());
  }

  static void close(@Nullable Closeable socket) {
    try {
      if (socket != null) {
        socket.close();
      }
    } catch (IOException unclean) {
      LOG.debug("ignoring an error while closing a socket", unclean);
    }
  }
}
