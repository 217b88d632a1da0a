// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.imports;

import io.selvedge.model.Cidr;
import io.selvedge.model.DerivedServiceNames;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.InvertedIndex;
import io.selvedge.model.IpAddress;
import io.selvedge.model.IpFamily;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.Problem;
import io.selvedge.model.ServiceSpec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;

/**
 * Allocates the ClusterIPs of derived Services if the intent comes from a directory, where no API
 * server allocates them. Not thread-safe.
 *
 * <p>A derived Service retains its address until it is deleted or a declared Service claims that
 * address. New addresses come from the upper half of a Service CIDR, because users usually choose
 * low addresses. The published records are the only persistent state.
 */
public final class DerivedServiceIpAllocator {
  private static final int MAX_HOST_BITS = 20;

  private final SortedMap<String, ServiceSpec> allocated = new TreeMap<>();

  /** The Services of the previous run that have not been requested since the restart. */
  private final Set<String> unconfirmed = new HashSet<>();

  private final SortedSet<Problem> problems = new TreeSet<>();
  private final InvertedIndex<IpAddress, ServiceIntent> declaredByAddress =
      new InvertedIndex<>(service -> service.spec().clusterIps());

  private record UsedAddresses(Set<IpAddress> declared, Set<IpAddress> derived) {
    boolean contains(IpAddress address) {
      return declared.contains(address) || derived.contains(address);
    }

    /** Gives an address to a derived Service, and returns false if it is already used. */
    boolean add(IpAddress address) {
      return !declared.contains(address) && derived.add(address);
    }
  }

  /**
   * The derived Services that should exist.
   *
   * @param complete whether the node has had time to load all its records; until then, a missing
   *     Service of the previous run is not deleted
   */
  public record DesiredServices(List<DerivedClusterIpService> services, boolean complete) {
    public static final DesiredServices UNKNOWN = new DesiredServices(List.of(), false);
  }

  /** Restores the addresses of a published Service, if it is a derived Service. */
  public void resume(ServiceSpec published) {
    if (DerivedServiceNames.isDerived(published.name())
        && !published.clusterIps().isEmpty()
        && published.pods().isEmpty()) {
      allocated.put(published.id(), published);
      unconfirmed.add(published.id());
    }
  }

  /** Returns the declared Services together with the derived Services. */
  public SortedMap<String, ServiceIntent> addTo(
      SortedMap<String, ServiceIntent> declared, Collection<Cidr> cidrs, DesiredServices request) {
    problems.clear();
    var requested = new HashSet<String>();
    request.services().forEach(each -> requested.add(each.id()));
    unconfirmed.removeIf(id -> request.complete() || requested.contains(id));
    allocated
        .keySet()
        .removeIf(id ->
            declared.containsKey(id) || !(requested.contains(id) || unconfirmed.contains(id)));
    if (allocated.isEmpty() && requested.isEmpty()) {
      return declared;
    }
    var used =
        new UsedAddresses(
            declaredByAddress.terms(PersistentSortedMap.copyOf(declared)), new HashSet<>());
    allocated.replaceAll((_, spec) -> withUsableAddresses(spec, cidrs, used));
    for (var service : request.services()) {
      if (declared.containsKey(service.id())) {
        problems.add(
            Problem.error(
                "Service %s is declared in the manifests, but a global service needs that name"
                    .formatted(service.id()),
                "rename the declared Service"));
      } else {
        allocated.put(service.id(), service.spec(addresses(service, cidrs, used)));
      }
    }
    allocated.values().removeIf(spec -> spec.clusterIps().isEmpty());
    var derived = new TreeMap<String, ServiceIntent>();
    allocated.forEach((id, spec) -> derived.put(id, new ServiceIntent(spec, new TreeMap<>())));
    return PersistentSortedMap.copyOf(declared).withAll(derived);
  }

  /** Returns the problems of the last call to {@link #addTo}. */
  public SortedSet<Problem> problems() {
    return new TreeSet<>(problems);
  }

  private static ServiceSpec withUsableAddresses(
      ServiceSpec spec, Collection<Cidr> cidrs, UsedAddresses used) {
    var usable = new ArrayList<IpAddress>();
    for (var address : spec.clusterIps()) {
      if (address.isWithin(cidrs) && used.add(address)) {
        usable.add(address);
      }
    }
    return spec.withFrontend(usable, spec.ports());
  }

  private List<IpAddress> addresses(
      DerivedClusterIpService service, Collection<Cidr> cidrs, UsedAddresses used) {
    var before = allocated.get(service.id());
    var current = before == null ? List.<IpAddress>of() : before.clusterIps();
    var addresses = new ArrayList<IpAddress>();
    for (var family : service.families()) {
      var address =
          current.stream()
              .filter(each -> IpFamily.of(each) == family)
              .findFirst()
              .or(() -> freeAddress(service.id(), family, cidrs, used));
      if (address.isPresent()) {
        used.add(address.get());
        addresses.add(address.get());
      } else {
        problems.add(
            Problem.error(
                "no %s address is free for the ClusterIP of a global service"
                    .formatted(family.apiName()),
                "add a CIDR to the Fabric's serviceCIDRs"));
      }
    }
    return addresses;
  }

  /**
   * Searches from a position that depends on the name, so that a Service that returns usually gets
   * its previous address, and a freed address is rarely reused while clients cache it.
   */
  private static Optional<IpAddress> freeAddress(
      String id, IpFamily family, Collection<Cidr> cidrs, UsedAddresses used) {
    for (var cidr : cidrs) {
      int bits = Math.min(cidr.base().bits() - cidr.length(), MAX_HOST_BITS);
      if (IpFamily.of(cidr.base()) == family && bits >= 2) {
        long half = 1L << (bits - 1);
        // The last address is the broadcast address of an IPv4 CIDR.
        long size = half - 1;
        var free =
            LongStream.range(0, size)
                .mapToObj(step -> cidr.address(half + Math.floorMod(id.hashCode() + step, size)))
                .filter(address -> !used.contains(address))
                .findFirst();
        if (free.isPresent()) {
          return free;
        }
      }
    }
    return Optional.empty();
  }
}
