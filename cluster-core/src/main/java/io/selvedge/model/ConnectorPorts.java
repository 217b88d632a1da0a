// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The ports and host names under which connectors are reachable.
 *
 * @param udp the UDP port that is forwarded to port 4500 of a connector; 0 for the standard IKE
 *     ports 500 and 4500
 * @param tcp the port for TCP encapsulation of IKE and ESP (RFC 9329); 0 if disabled
 * @param workers whether each connector distributes its tunnels over several IKE daemons, each with
 *     its own port
 * @param join whether the TCP port also accepts join requests
 * @param hosts the host names among the public addresses of each connector, by node name
 */
public record ConnectorPorts(
    int udp, int tcp, boolean workers, boolean join, SortedMap<String, List<String>> hosts) {
  public static final ConnectorPorts DEFAULT = new ConnectorPorts(0, 0, false);

  public ConnectorPorts {
    hosts =
        ImmutableCopies.sortedMap(Objects.requireNonNullElseGet(hosts, TreeMap::new), List::copyOf);
  }

  public ConnectorPorts(int udp, int tcp, boolean workers) {
    this(udp, tcp, workers, false, new TreeMap<>());
  }

  public ConnectorPorts withHosts(SortedMap<String, List<String>> other) {
    return new ConnectorPorts(udp, tcp, workers, join, other);
  }
}
