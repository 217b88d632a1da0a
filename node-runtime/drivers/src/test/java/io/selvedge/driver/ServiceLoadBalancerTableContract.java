// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.ServiceFrontend;
import io.selvedge.plan.service.ServiceFrontend.Backend;
import io.selvedge.plan.service.ServiceFrontend.MatchKey;
import io.selvedge.plan.service.ServiceProxyNodeConfig;
import java.io.IOException;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Contract tests that every {@link ServiceLoadBalancerTable} implementation must pass. */
public abstract class ServiceLoadBalancerTableContract {
  protected static final ServiceProxyNodeConfig BASE_CONFIG =
      new ServiceProxyNodeConfig(
          cidrs("10.96.0.0/16", "10.100.0.0/24", "fd96::/112"),
          cidrs("10.244.1.0/24", "fd44:0:0:1::/64"),
          new TreeSet<>(List.of("ipsec0", "ipsec1")),
          "cni0",
          new TreeSet<>(List.of(53, 4500)),
          new TreeSet<>(),
          new TreeSet<>());

  private static final ServiceFrontend IPV4_FRONTEND =
      tcp("10.96.0.5", "10.244.1.10", "10.244.2.10");
  private static final ServiceFrontend IPV6_FRONTEND = tcp("fd96::6", "fd44:0:0:2::10");

  protected abstract ServiceLoadBalancerTable table();

  /** Deletes part of the table's content, as another program might. */
  protected abstract void tamper();

  @Test
  void doesNothingWhenFrontendsAreUnchanged() throws IOException {
    assertThat(syncAll(IPV4_FRONTEND, IPV6_FRONTEND)).isPositive();
    assertThat(table().isUntouched()).isTrue();
    assertThat(syncAll(IPV4_FRONTEND, IPV6_FRONTEND)).isZero();
    assertThat(table().change(List.of(IPV4_FRONTEND), List.of(IPV4_FRONTEND))).isZero();
  }

  @Test
  void incrementalChangeMatchesFullSync() throws IOException {
    var many =
        tcp(
            "10.96.0.5",
            IntStream.range(10, 50).mapToObj(host -> "10.244.2." + host).toArray(String[]::new));
    syncAll(IPV4_FRONTEND, IPV6_FRONTEND);
    assertThat(table().change(List.of(IPV4_FRONTEND, IPV6_FRONTEND), List.of(many))).isPositive();
    assertThat(table().isUntouched()).isTrue();
    assertThat(syncAll(many)).isZero();
  }

  @Test
  void detectsAndRepairsExternalDeletion() throws IOException {
    syncAll(IPV4_FRONTEND, IPV6_FRONTEND);
    tamper();
    assertThat(table().isUntouched()).isFalse();
    assertThatThrownBy(() -> table().change(List.of(IPV4_FRONTEND), List.of()))
        .isInstanceOf(IOException.class);
    assertThat(syncAll(IPV4_FRONTEND, IPV6_FRONTEND)).isPositive();
    assertThat(syncAll(IPV4_FRONTEND, IPV6_FRONTEND)).isZero();
  }

  @Test
  void keepsRemainingServiceWhenTwoShareAnAddress() throws IOException {
    var successor = tcp("10.96.0.5", "10.244.2.11", "10.244.2.12");
    syncAll(IPV4_FRONTEND);
    assertThatThrownBy(() -> table().change(List.of(), List.of(successor)))
        .isInstanceOf(IOException.class);
    syncAll(IPV4_FRONTEND, successor);
    assertThat(syncAll(successor)).isPositive();
    assertThat(table().change(List.of(successor), List.of())).isPositive();
  }

  @Test
  void changesSourceRangesOfExternalAddressInBothFamilies() throws IOException {
    var narrow =
        List.of(
            restricted("203.0.113.7", "10.244.1.10", "192.0.2.2/32", "10.0.0.0/8"),
            restricted("2001:db8:7::7", "fd44:0:0:1::10", "2001:db8::/64"));
    var wide =
        List.of(
            restricted("203.0.113.7", "10.244.1.11", "0.0.0.0/0"),
            restricted("2001:db8:7::7", "fd44:0:0:1::11", "2001:db8::/32"));
    table().sync(BASE_CONFIG, narrow::forEach);
    assertThat(table().sync(BASE_CONFIG, narrow::forEach)).isZero();
    assertThat(table().change(narrow, wide)).isPositive();
    assertThat(table().sync(BASE_CONFIG, wide::forEach)).isZero();
    assertThat(syncAll(wide.getFirst(), narrow.getFirst(), wide.getLast()))
        .as("changes while a second Service has the same address")
        .isZero();
  }

  /** Returns the frontend of a load balancer address that only some clients may use. */
  protected static ServiceFrontend restricted(String address, String backend, String... sources) {
    var open =
        frontend(
            ServiceFrontend.Kind.EXTERNAL, address, ServiceFrontend.Protocol.TCP, 80, 0, backend);
    return new ServiceFrontend(
        open.service(),
        open.entry(),
        open.backends(),
        List.of(),
        0,
        List.of(),
        List.copyOf(cidrs(sources)));
  }

  @Test
  void removeDeletesEverythingAndIsIdempotent() throws IOException {
    syncAll(IPV4_FRONTEND);
    assertThat(table().remove()).isPositive();
    assertThat(table().remove()).isZero();
    assertThat(table().conflictingProxy()).isNull();
  }

  protected final int syncAll(ServiceFrontend... all) throws IOException {
    return table().sync(BASE_CONFIG, List.of(all)::forEach);
  }

  protected static ServiceFrontend tcp(String address, String... backends) {
    return frontend(
        ServiceFrontend.Kind.CLUSTER_IP, address, ServiceFrontend.Protocol.TCP, 80, 0, backends);
  }

  /** Returns a frontend whose backends listen on port 8080. */
  protected static ServiceFrontend frontend(
      ServiceFrontend.Kind kind,
      String address,
      ServiceFrontend.Protocol protocol,
      int port,
      int affinity,
      String... backends) {
    var all = Stream.of(backends).map(IpAddress::parse).sorted().toList();
    return new ServiceFrontend(
        "shop/till",
        new MatchKey(kind, IpAddress.parse(address), protocol, port),
        all.stream().map(each -> new Backend(each, 8080)).toList(),
        List.of(),
        affinity,
        all.stream()
            .filter(each ->
                (kind == ServiceFrontend.Kind.CLUSTER_IP
                        || kind == ServiceFrontend.Kind.EXTERNAL_FROM_NODE)
                    && BASE_CONFIG.pods().stream().anyMatch(own -> own.contains(each)))
            .toList(),
        null);
  }

  private static SortedSet<Cidr> cidrs(String... all) {
    return Stream.of(all).map(Cidr::parse).collect(Collectors.toCollection(TreeSet::new));
  }
}
