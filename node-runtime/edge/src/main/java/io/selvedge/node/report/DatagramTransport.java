// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.util.function.BiConsumer;

/**
 * An unreliable datagram transport between fabric addresses. Datagrams may be lost, duplicated or
 * delayed without notice to the sender. Implementations must be thread-safe.
 */
public interface DatagramTransport extends AutoCloseable {
  void send(IpAddress to, Bytes datagram);

  @Override
  void close() throws IOException;

  /** A factory for transports. */
  @FunctionalInterface
  interface Factory {
    /**
     * Opens a transport that listens on a fabric address of this host.
     *
     * @param received receives the sender and the content of each datagram; may be called on any
     *     thread and must not block
     */
    DatagramTransport open(IpAddress own, BiConsumer<IpAddress, Bytes> received) throws IOException;
  }
}
