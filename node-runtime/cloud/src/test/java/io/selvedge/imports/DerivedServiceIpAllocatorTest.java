// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.imports;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.imports.DerivedServiceIpAllocator.DesiredServices;
import io.selvedge.model.Cidr;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.ServiceSpec;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DerivedServiceIpAllocatorTest {
  /** The upper half of this CIDR has three usable addresses. */
  private static final List<Cidr> CIDRS =
      List.of(Cidr.parse("10.96.0.0/29"), Cidr.parse("fd00:96::/64"));

  private static final DerivedClusterIpService TILL = derived("till", IpFamily.IPV4);

  private final SortedMap<String, ServiceIntent> declared = new TreeMap<>();
  private final DerivedServiceIpAllocator allocator = new DerivedServiceIpAllocator();

  private static DerivedClusterIpService derived(String name, IpFamily... families) {
    var ports = new TreeSet<>(List.of(new ServiceSpec.Port("", "TCP", 80, 80, 0)));
    return new DerivedClusterIpService(
        "shop", DerivedServiceNames.nearest(name), ports, 0, List.of(families), List.of());
  }

  private SortedMap<String, ServiceIntent> allocate(DerivedClusterIpService... services) {
    return allocator.addTo(declared, CIDRS, new DesiredServices(List.of(services), true));
  }

  private static List<IpAddress> addresses(
      SortedMap<String, ServiceIntent> services, DerivedClusterIpService service) {
    return Objects.requireNonNull(services.get(service.id())).spec().clusterIps();
  }

  private void declare(String name, List<IpAddress> addresses) {
    var spec = ServiceSpec.tombstone("shop", name).withFrontend(addresses, TILL.ports());
    declared.put(spec.id(), new ServiceIntent(spec, new TreeMap<>()));
  }

  @Test
  void allocatesDistinctAddressesAndReportsExhaustion() {
    var first = addresses(allocate(TILL), TILL);

    var all =
        allocate(
            derived("a", IpFamily.IPV4),
            derived("b", IpFamily.IPV4),
            derived("c", IpFamily.IPV4),
            TILL);

    assertThat(addresses(all, TILL)).isEqualTo(first);
    assertThat(
            all.values().stream()
                .flatMap(each -> each.spec().clusterIps().stream())
                .map(IpAddress::toString))
        .containsExactlyInAnyOrder("10.96.0.4", "10.96.0.5", "10.96.0.6");
    assertThat(all).hasSize(3);
    assertThat(allocator.problems()).singleElement().asString().contains("no IPv4 address is free");
  }

  @Test
  void givesWayToDeclaredServiceAndDoesNotMoveBack() {
    var first = addresses(allocate(TILL), TILL);
    declare("web", first);
    var second = addresses(allocate(TILL), TILL);
    declared.clear();

    assertThat(second).hasSize(1).isNotEqualTo(first);
    assertThat(addresses(allocate(TILL), TILL)).isEqualTo(second);
  }

  @Test
  void retainsAddressesAfterRestartUntilRecordsAreLoaded() {
    var other = derived("other", IpFamily.IPV4);
    var address = List.of(IpAddress.parse("10.96.0.2"));
    Stream.of(TILL.spec(address), other.spec(List.of(IpAddress.parse("10.96.0.3"))))
        .forEach(allocator::resume);

    assertThat(allocator.addTo(declared, CIDRS, DesiredServices.UNKNOWN))
        .containsOnlyKeys(TILL.id(), other.id());
    var loaded = allocate(TILL);
    assertThat(loaded).containsOnlyKeys(TILL.id());
    assertThat(addresses(loaded, TILL)).isEqualTo(address);
  }

  @Test
  void deletesWithdrawnServiceImmediately() {
    allocator.addTo(declared, CIDRS, new DesiredServices(List.of(TILL), false));

    assertThat(allocator.addTo(declared, CIDRS, DesiredServices.UNKNOWN)).isEmpty();
  }

  @Test
  void allocatesOneAddressForEachFamily() {
    var dual = derived("till", IpFamily.IPV4, IpFamily.IPV6);

    assertThat(addresses(allocate(dual), dual))
        .extracting(IpFamily::of)
        .containsExactly(IpFamily.IPV4, IpFamily.IPV6);
  }

  @Test
  void neverReplacesDeclaredService() {
    declare(TILL.name(), List.of(IpAddress.parse("10.96.0.2")));

    assertThat(allocate(TILL)).isEqualTo(declared);
    assertThat(allocator.problems())
        .singleElement()
        .asString()
        .contains("rename the declared Service");
  }
}
