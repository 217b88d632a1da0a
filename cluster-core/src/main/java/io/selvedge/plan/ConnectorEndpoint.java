// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Digests;
import io.selvedge.model.IpAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;

/**
 * One way to reach a connector.
 *
 * @param host an IP address, or a host name that a proxy resolves
 * @param port the connector's port; an IKE handshake on UDP port 500 continues on port 4500
 */
public record ConnectorEndpoint(Transport transport, String host, int port) {
  /** The UDP port on which the node agent accepts the datagrams that it forwards. */
  public static final int LOOPBACK_PORT = 4501;

  /** The transports of a tunnel, in order of preference. The agent forwards all but the first. */
  public enum Transport {
    UDP,
    /** UDP from another source port than the IKE daemon's, whose flow a middlebox may block. */
    FORWARDED_UDP,
    /** TCP encapsulation (RFC 9329). */
    TCP,
    /** TCP encapsulation in TLS (RFC 9329, appendix A). */
    TLS,
    /** TLS through an HTTP proxy. */
    PROXY;

    public boolean isStream() {
      return compareTo(TCP) >= 0;
    }
  }

  /**
   * Parses the result of {@link #toString}.
   *
   * @throws IllegalArgumentException if the text has another form
   */
  public static ConnectorEndpoint parse(String text) {
    var words = text.split(" ", -1);
    if (words.length != 4) {
      throw new IllegalArgumentException("invalid connector endpoint: " + text);
    }
    var transport = Transport.valueOf(words[0].toUpperCase(Locale.ROOT).replace('-', '_'));
    var host = transport == Transport.PROXY ? words[1] : IpAddress.parse(words[1]).toString();
    return new ConnectorEndpoint(transport, host, Integer.parseInt(words[3]));
  }

  /** Returns the connector's address. Must not be called for {@link Transport#PROXY}. */
  public IpAddress address() {
    return IpAddress.parse(host);
  }

  public boolean isForwarded() {
    return transport != Transport.UDP;
  }

  /** Returns the address to which the IKE daemon sends: the connector's, or one on loopback. */
  public IpAddress ikeAddress() {
    if (!isForwarded()) {
      return address();
    }
    int hash = Integer.parseInt(Digests.shortHex(toString()), 0, 5, 16);
    return IpAddress.of(ByteBuffer.allocate(4).putInt(0x7f80_0000 | hash << 2 | 1).array());
  }

  /** Returns the ports to which the IKE daemon sends. The tunnel uses the last one. */
  public List<Integer> ikePorts() {
    return IpsecResource.Connection.portsFrom(isForwarded() ? LOOPBACK_PORT : port);
  }

  @Override
  public String toString() {
    return "%s %s port %d"
        .formatted(transport.name().toLowerCase(Locale.ROOT).replace('_', '-'), host, port);
  }
}
