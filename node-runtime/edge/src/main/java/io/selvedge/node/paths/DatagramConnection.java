// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/** A connection that transports IKE and ESP datagrams. One thread may read while another writes. */
interface DatagramConnection extends Closeable {
  void write(byte[] datagram, int length) throws IOException;

  /**
   * Blocks until the next datagram has been read, and returns it.
   *
   * @throws IOException if the connection is closed, times out or contains invalid data
   */
  ByteBuffer read() throws IOException;
}
