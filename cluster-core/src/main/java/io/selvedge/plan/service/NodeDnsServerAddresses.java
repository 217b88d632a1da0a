// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.service.TrustedServices;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The addresses at which a node's pods reach its DNS server.
 *
 * @param pods the node's pod CIDRs
 * @param servers the addresses on which the server listens
 * @param clusterIps the addresses of the cluster's DNS Service, whose queries are redirected to the
 *     server
 */
public record NodeDnsServerAddresses(
    List<Cidr> pods, List<IpAddress> servers, List<IpAddress> clusterIps) {
  /** The path of a node that runs no DNS server for pods. */
  public static final NodeDnsServerAddresses NONE =
      new NodeDnsServerAddresses(List.of(), List.of(), List.of());

  public static final String KUBE_SYSTEM = "kube-system";
  public static final String KUBE_DNS = "kube-dns";

  /** The address of the stub resolver of systemd-resolved. */
  public static final IpAddress STUB_RESOLVER = IpAddress.parse("127.0.0.53");

  /**
   * The source address of the server's queries to {@link #STUB_RESOLVER}. It lets the node exempt
   * these queries from foreign NAT rules without affecting other programs on the host.
   */
  public static final IpAddress STUB_CLIENT = IpAddress.parse("127.0.25.10");

  /** The offset of the DNS Service's address in a service CIDR, as in kubeadm and k3s. */
  private static final int CONVENTIONAL_OFFSET = 10;

  public NodeDnsServerAddresses {
    pods = List.copyOf(pods);
    servers = List.copyOf(servers);
    clusterIps = List.copyOf(clusterIps);
  }

  /**
   * Returns the path for a snapshot. An edge always redirects the queries for the cluster's DNS
   * Service. Other nodes redirect them only while that Service has no endpoints.
   *
   * @param servers the addresses on which the server listens for pods
   */
  public static NodeDnsServerAddresses of(ServiceDnsSnapshot facts, List<IpAddress> servers) {
    var grant = facts.view().nodeGrant(facts.plan().self());
    var settings = facts.view().fabricSettings();
    if (grant == null || settings == null || servers.isEmpty()) {
      return NONE;
    }
    var pods = List.copyOf(grant.podCidrs());
    var conventional =
        settings.serviceCidrs().stream()
            .map(NodeDnsServerAddresses::conventionalAddress)
            .filter(Objects::nonNull)
            .toList();
    var service = dnsService(facts.services(), conventional);
    var candidates =
        service == null
            ? conventional.stream()
                .filter(each -> servicesAt(facts.services(), each).findAny().isEmpty())
            : service.clusterIps().stream();
    boolean redirected =
        !facts.fabricDns().kubeDnsNotRedirected()
            && (grant.isEdge() || service == null || service.pods().isEmpty());
    return new NodeDnsServerAddresses(
        pods,
        servers,
        candidates
            .filter(each ->
                redirected
                    && servers.stream().anyMatch(each::hasFamilyOf)
                    && Cidr.gatewayFor(each, pods).isPresent())
            .toList());
  }

  /** Returns the addresses of the ready endpoints of the Service {@code kube-dns}. */
  static Stream<IpAddress> readyClusterDnsPods(ServiceDnsSnapshot facts) {
    return Optional.ofNullable(dnsService(facts.services(), List.of())).stream()
        .flatMap(service -> service.pods().stream())
        .filter(pod -> pod.attributes().condition() == ServiceSpec.EndpointCondition.READY)
        .flatMap(pod -> Stream.ofNullable(pod.address()));
  }

  /** Returns the server address that receives the queries sent to an address of this path. */
  public IpAddress serverFor(IpAddress address) {
    return servers.contains(address)
        ? address
        : servers.stream().filter(address::hasFamilyOf).findFirst().orElseThrow();
  }

  /** Returns the pod CIDRs of the address's IP family. */
  public List<Cidr> podsFor(IpAddress address) {
    return pods.stream().filter(address::hasFamilyOf).toList();
  }

  /**
   * Returns the {@code kube-dns} Service, or else a Service in {@code kube-system} with a
   * conventional address, because some distributions use another name.
   */
  private static @Nullable ServiceSpec dnsService(
      TrustedServices services, List<IpAddress> conventional) {
    var named = services.get(KUBE_SYSTEM + "/" + KUBE_DNS);
    return named != null
        ? named.spec()
        : conventional.stream()
            .flatMap(each -> servicesAt(services, each))
            .filter(each -> each.namespace().equals(KUBE_SYSTEM))
            .findFirst()
            .orElse(null);
  }

  private static Stream<ServiceSpec> servicesAt(TrustedServices services, IpAddress address) {
    return services.candidatesAt(address).stream()
        .map(services::get)
        .filter(Objects::nonNull)
        .map(TrustedServices.TrustedService::spec)
        .filter(spec -> spec.clusterIps().contains(address));
  }

  /** Returns the conventional address of the DNS Service, or null if the CIDR is too small. */
  private static @Nullable IpAddress conventionalAddress(Cidr range) {
    var bytes = range.base().bytes().toArray();
    bytes[bytes.length - 1] = (byte) (bytes[bytes.length - 1] + CONVENTIONAL_OFFSET);
    var address = IpAddress.of(bytes);
    return range.contains(address) ? address : null;
  }
}
