// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;

/** A UDP flow from a new source port, which ends when nothing arrives for a while. */
record UdpConnection(DatagramSocket socket) implements DatagramConnection {
  /** Exceeds the interval of an idle tunnel's probes. */
  private static final int READ_TIMEOUT_MILLIS = 25_000;

  static UdpConnection open(InetSocketAddress to) throws IOException {
    var socket = new DatagramSocket();
    try {
      socket.connect(to);
      socket.setSoTimeout(READ_TIMEOUT_MILLIS);
      return new UdpConnection(socket);
    } catch (IOException failed) {
      socket.close();
      throw failed;
    }
  }

  @Override
  public void write(byte[] datagram, int length) throws IOException {
    socket.send(new DatagramPacket(datagram, length));
  }

  @Override
  public ByteBuffer read() throws IOException {
    var packet = new DatagramPacket(new byte[IkeTcpStream.DATAGRAM_MAX], IkeTcpStream.DATAGRAM_MAX);
    socket.receive(packet);
    return ByteBuffer.wrap(packet.getData(), 0, packet.getLength());
  }

  @Override
  public void close() {
    socket.close();
  }
}
