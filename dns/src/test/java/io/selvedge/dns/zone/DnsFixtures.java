// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.zone;

import static io.selvedge.model.ServiceOptionsBuilder.serviceOptions;

import io.selvedge.dns.message.DomainName;
import io.selvedge.model.IpAddress;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.ServiceSpec.Pod;
import io.selvedge.replication.gossip.TestRecords;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** Creates services for DNS tests, all in the namespace {@code shop}. */
public final class DnsFixtures {
  public static final DnsZoneSettings ZONES =
      new DnsZoneSettings(
          DomainName.parse("cluster.local"), 30, List.of(IpAddress.parse("127.0.0.1")));

  private DnsFixtures() {}

  /**
   * Returns a global service with the port {@code web}. The service is headless if {@code
   * addresses} is empty.
   */
  public static ServiceSpec service(String name, List<String> addresses, Pod... pods) {
    return service(name, addresses, "", false, List.of(pods));
  }

  public static ServiceSpec alias(String name, String target) {
    return service(name, List.of(), target, false, List.of());
  }

  /** Returns a device with the hostname {@code plc} on the LAN of a node. */
  public static Pod device(int node, String address) {
    return new Pod(
        TestRecords.node(node),
        "",
        IpAddress.parse(address),
        hostname("plc").withFlag(ServiceSpec.EndpointFlag.LAN_DEVICE));
  }

  static ServiceSpec.PodAttributes hostname(String name) {
    return new ServiceSpec.PodAttributes(
        ServiceSpec.EndpointCondition.READY,
        "",
        name,
        List.of(),
        List.of(),
        new TreeMap<>(),
        Collections.emptySortedSet());
  }

  /** Returns a headless service with {@code size} endpoints outside the fabric. */
  public static ServiceSpec largeService(String name, int size) {
    return service(
        name,
        List.of(),
        "",
        false,
        IntStream.range(0, size)
            .mapToObj(i ->
                new Pod(
                    null,
                    "",
                    IpAddress.parse("172.16.%d.%d".formatted(i / 250, 1 + i % 250)),
                    ServiceSpec.PodAttributes.DEFAULT))
            .toList());
  }

  static ServiceSpec service(
      String name, List<String> addresses, String target, boolean unready, List<Pod> pods) {
    return new ServiceSpec(
        "shop",
        name,
        addresses.stream().map(IpAddress::parse).toList(),
        new TreeSet<>(List.of(new ServiceSpec.Port("web", "TCP", 80, 8080, 0))),
        0,
        ServiceSpec.TrafficDistribution.EVEN,
        new TreeSet<>(pods),
        serviceOptions().publishNotReady(unready).withExternalName(target).global().build());
  }
}
