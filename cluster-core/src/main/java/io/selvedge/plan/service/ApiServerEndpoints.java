// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Problem;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.ConnectorRanker;
import io.selvedge.plan.service.EndpointReachabilitySnapshot.Reachability;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The endpoints through which an edge reaches the Kubernetes API server. Edges usually have no
 * route to the API server's address, so they use the connectors, which forward {@link
 * CloudPodNetworkSettings#API_RELAY_PORT} to the API servers. A public address remains as a
 * fallback.
 *
 * @param candidates the endpoints to select from
 * @param note an explanation of the relay; null if the relay is not used
 * @param warning the reason why the API server is probably unreachable; null if there is none
 */
record ApiServerEndpoints(
    List<ServiceEndpointCandidate> candidates, @Nullable String note, @Nullable Problem warning) {
  /** The ranges that are not routed on the Internet (RFC 1918, RFC 6598 and RFC 4193). */
  private static final List<Cidr> PRIVATE =
      Stream.of("10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7")
          .map(Cidr::parse)
          .toList();

  /** Returns the listed endpoints unchanged, except for the API server's Service on an edge. */
  static ApiServerEndpoints of(
      ServiceSpec spec,
      List<ServiceEndpointCandidate> listed,
      EndpointReachabilitySnapshot locality) {
    var settings = locality.view().fabricSettings();
    if (settings == null
        || !locality.own().isEdge()
        || spec.ports().size() != 1
        || !spec.id().equals(ServiceSpec.API_SERVER)) {
      return new ApiServerEndpoints(listed, null, null);
    }
    var relayed = settings.cloud().apiServers().keySet();
    var all = new ArrayList<ServiceEndpointCandidate>();
    for (var address : spec.clusterIps()) {
      if (relayed.stream().anyMatch(address::hasFamilyOf)) {
        all.addAll(relays(address, spec.ports().first(), locality));
      }
    }
    var unroutable = listed.stream().filter(each -> isPrivateUnderlay(each, locality)).toList();
    if (!all.isEmpty()) {
      listed.stream().filter(each -> !unroutable.contains(each)).forEach(all::add);
      return new ApiServerEndpoints(
          all,
          "the connectors forward port %d to the API servers at %s"
              .formatted(CloudPodNetworkSettings.API_RELAY_PORT, relayed),
          null);
    }
    return new ApiServerEndpoints(
        listed,
        null,
        unroutable.isEmpty() ? null : warning(unroutable.getFirst().address(), locality));
  }

  private static List<ServiceEndpointCandidate> relays(
      IpAddress clusterIp, ServiceSpec.Port port, EndpointReachabilitySnapshot locality) {
    var attributes =
        ServiceSpec.PodAttributes.DEFAULT.withTargets(
            new TreeMap<>(Map.of(port.name(), CloudPodNetworkSettings.API_RELAY_PORT)));
    var relays = new ArrayList<ServiceEndpointCandidate>();
    for (var connector : ConnectorRanker.forReaching(locality.self(), locality.view())) {
      var grant = locality.grant(connector);
      var gateway =
          grant == null ? null : Cidr.gatewayFor(clusterIp, grant.podCidrs()).orElse(null);
      if (gateway != null && locality.route(connector, gateway).reach() == Reachability.TUNNEL) {
        relays.add(
            new ServiceEndpointCandidate(
                new ServiceSpec.Pod(connector, "", gateway, attributes), gateway, null, false));
      }
    }
    return relays;
  }

  private static boolean isPrivateUnderlay(
      ServiceEndpointCandidate server, EndpointReachabilitySnapshot locality) {
    return server.address().isWithin(PRIVATE)
        && locality.route(server.pod().node(), server.address()).reach() == Reachability.UNDERLAY;
  }

  private static Problem warning(IpAddress server, EndpointReachabilitySnapshot locality) {
    boolean denied = locality.own().access().denied();
    return Problem.warning(
            "pods may not reach the API server at %s, because %s"
                .formatted(
                    server,
                    denied ? "the Node is isolated from the cloud" : "no connector forwards to it"),
            denied
                ? "remove its cloud-access label"
                : "give a connector a pod CIDR of that IP family")
        .withDetails(
            "the address is private, so this node's own network needs a route to it",
            "alternatively, let the API server advertise a public address");
  }
}
