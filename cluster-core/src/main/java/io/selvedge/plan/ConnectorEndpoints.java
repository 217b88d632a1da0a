// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.FabricSettings;
import io.selvedge.plan.ConnectorEndpoint.Transport;
import io.selvedge.plan.IpsecResource.Connection;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The endpoints through which a node can reach one connector.
 *
 * @param candidates the endpoints in order of preference
 * @param hosts the host names of the connector
 * @param current the endpoint of the planned connection, which may no longer be a candidate
 * @param source the address of the uplink to use, or null if the host's routes decide
 * @param trial the tunnel that tests another endpoint, or null
 */
public record ConnectorEndpoints(
    List<ConnectorEndpoint> candidates,
    List<String> hosts,
    ConnectorEndpoint current,
    @Nullable IpAddress source,
    @Nullable PeerTunnelPlan trial) {
  /** The end of the peer name of a trial tunnel. No node has such a name. */
  public static final String TRIAL_SUFFIX = "+trial";

  /**
   * Returns the endpoints of a connector in order of preference.
   *
   * @param port the first UDP port of the connector's main IKE daemon
   * @param worker the IKE worker that is assigned to this node, or null
   */
  static List<ConnectorEndpoint> candidates(
      FabricSettings fabric,
      List<IpAddress> declared,
      List<String> hosts,
      int port,
      @Nullable IkeWorkerDaemon worker,
      ConnectorChoice choice,
      LocalConditions local) {
    var addresses = new ArrayList<>(local.usable(declared));
    var all = new LinkedHashSet<ConnectorEndpoint>();
    for (var each : choice.learned()) {
      // A forged DNS answer must not send the packets into the fabric.
      var address = each.address();
      if (address.isRoutable()
          && !address.isWithin(fabric.clusterCidrs())
          && !address.isWithin(fabric.serviceCidrs())
          && !fabric.fabricCidr().contains(address)) {
        var usable = local.usable(List.of(address));
        if (each.port() == 0) {
          addresses.addAll(usable);
        }
        Stream.of(Transport.values()).forEach(over -> add(over, usable, List.of(each.port()), all));
      }
    }
    var withPorts = List.copyOf(all);
    all.clear();
    int tcp = fabric.ports().tcp();
    add(Transport.UDP, addresses, List.of(worker == null ? 0 : worker.port()), all);
    add(Transport.UDP, addresses, List.of(port, Connection.NAT_PORT), all);
    add(Transport.FORWARDED_UDP, addresses, List.of(Connection.portsFrom(port).getLast()), all);
    add(Transport.TCP, addresses, List.of(tcp), all);
    add(Transport.TLS, addresses, List.of(tcp), all);
    add(Transport.PROXY, addresses.isEmpty() ? List.of() : hosts, List.of(tcp), all);
    add(Transport.PROXY, addresses, List.of(tcp), all);
    all.addAll(withPorts);
    return all.stream().sorted(Comparator.comparing(ConnectorEndpoint::transport)).toList();
  }

  private static void add(
      Transport transport, List<?> hosts, List<Integer> ports, Set<ConnectorEndpoint> all) {
    for (var host : hosts) {
      ports.stream()
          .filter(port -> port != 0)
          .forEach(port -> all.add(new ConnectorEndpoint(transport, host.toString(), port)));
    }
  }

  /** Returns the endpoints that the node reaches without a proxy, starting with the current one. */
  public Stream<ConnectorEndpoint> withoutProxy() {
    return Stream.concat(Stream.of(current), candidates.stream())
        .filter(each -> each.transport() != Transport.PROXY);
  }

  /** Returns the connector's addresses, starting with the current one. */
  public List<IpAddress> addresses() {
    return withoutProxy().map(ConnectorEndpoint::address).distinct().toList();
  }
}
