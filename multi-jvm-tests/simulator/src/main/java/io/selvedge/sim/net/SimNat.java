// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.net;

import io.selvedge.model.IpAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A simulated NAT gateway in front of a site (RFC 4787). It has one mapping per internal address
 * and port, or one per destination if it is symmetric. Mappings are lost when they time out or when
 * the gateway restarts.
 */
final class SimNat {
  private static final int FIRST_PORT = 20_000;

  private final IpAddress outside;
  private final long timeoutMillis;
  private final boolean strict;
  private final boolean symmetric;
  private final Map<List<UdpEndpoint>, Mapping> byInside = new HashMap<>();
  private final Map<Integer, Mapping> byPort = new HashMap<>();
  private int nextPort = FIRST_PORT;

  /**
   * Creates a NAT gateway with the given public address.
   *
   * @param strict whether inbound packets are accepted only from endpoints that the internal
   *     endpoint has contacted
   */
  SimNat(IpAddress outside, long timeoutMillis, boolean strict, boolean symmetric) {
    this.symmetric = symmetric;
    this.outside = outside;
    this.timeoutMillis = timeoutMillis;
    this.strict = strict;
  }

  private static final class Mapping {
    private final UdpEndpoint inside;
    private final int port;
    private final Set<UdpEndpoint> contacted = new HashSet<>();
    private long usedAt;

    Mapping(UdpEndpoint inside, int port) {
      this.inside = inside;
      this.port = port;
    }
  }

  /**
   * Returns the public source endpoint of an outgoing packet, and creates or refreshes its NAT
   * mapping.
   */
  UdpEndpoint translate(UdpEndpoint inside, UdpEndpoint to, long now) {
    var mapping = byInside.get(key(inside, to));
    if (mapping == null || now - mapping.usedAt > timeoutMillis) {
      if (mapping != null) {
        byPort.remove(mapping.port);
      }
      mapping = new Mapping(inside, nextPort++);
      byInside.put(key(inside, to), mapping);
      byPort.put(mapping.port, mapping);
    }
    mapping.usedAt = now;
    mapping.contacted.add(to);
    return new UdpEndpoint(outside, mapping.port);
  }

  /**
   * Returns the public source endpoint that an outgoing packet would get, without changing any NAT
   * mapping.
   */
  UdpEndpoint peek(UdpEndpoint inside, UdpEndpoint to, long now) {
    var mapping = byInside.get(key(inside, to));
    if (mapping == null || now - mapping.usedAt > timeoutMillis) {
      return new UdpEndpoint(outside, nextPort);
    }
    return new UdpEndpoint(outside, mapping.port);
  }

  /**
   * Returns the internal endpoint to which an incoming packet is forwarded, or null if the NAT
   * drops the packet.
   */
  @Nullable UdpEndpoint admit(int port, UdpEndpoint from, long now) {
    var mapping = byPort.get(port);
    if (mapping == null || now - mapping.usedAt > timeoutMillis) {
      return null;
    }
    return !strict || mapping.contacted.contains(from) ? mapping.inside : null;
  }

  private List<UdpEndpoint> key(UdpEndpoint inside, UdpEndpoint to) {
    return symmetric ? List.of(inside, to) : List.of(inside);
  }

  void clearMappings() {
    byInside.clear();
    byPort.clear();
  }
}
