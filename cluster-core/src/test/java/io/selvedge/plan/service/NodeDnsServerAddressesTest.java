// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodeDnsServerAddressesTest {
  private static final List<IpAddress> SERVERS = List.of(IpAddress.parse("169.254.25.10"));

  private final ServiceFixture plant = new ServiceFixture();

  @ParameterizedTest
  @CsvSource({
    "kube-system, kube-dns, 10.96.0.53, 10.96.0.53",
    "kube-system, coredns,  10.96.0.10, 10.96.0.10",
    "shop,        till,     10.96.0.5,  10.96.0.10",
    "shop,        resolver, 10.96.0.10,"
  })
  void redirectsDnsServiceOrUnusedConventionalAddress(
      String namespace, String name, String clusterIp, String redirected) {
    var till = ServiceFixture.till(ServiceFixture.pod(2));
    plant.putService(
        new ServiceSpec(
            namespace,
            name,
            List.of(IpAddress.parse(clusterIp)),
            till.ports(),
            0,
            till.distribution(),
            till.pods(),
            ServiceSpec.Options.DEFAULT));

    assertThat(NodeDnsServerAddresses.of(plant.facts(), SERVERS).clusterIps())
        .isEqualTo(Stream.ofNullable(redirected).map(IpAddress::parse).toList());
  }

  @Test
  void redirectsNothingIfDisabledOrWithoutServerOfSameFamily() {
    assertThat(NodeDnsServerAddresses.of(plant.facts(), List.of()))
        .isEqualTo(NodeDnsServerAddresses.NONE);
    var ipv6 = List.of(IpAddress.parse("fd00::25:10"));
    assertThat(NodeDnsServerAddresses.of(plant.facts(), ipv6).clusterIps()).isEmpty();

    plant.dns(new FabricDnsSettings(new TreeMap<>(), true));
    assertThat(NodeDnsServerAddresses.of(plant.facts(), SERVERS).clusterIps()).isEmpty();
  }
}
