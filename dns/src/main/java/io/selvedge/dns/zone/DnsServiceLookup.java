// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.zone;

import io.selvedge.dns.message.DomainName;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.ServiceSpec;
import io.selvedge.plan.service.ClusterSetServicePlanner;
import io.selvedge.plan.service.DnsRankedEndpoint;
import io.selvedge.plan.service.GlobalServicePlanner;
import io.selvedge.plan.service.ServiceDnsSnapshot;
import io.selvedge.plan.service.ServiceFrontendPlanner;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Looks up Services and their endpoints in one snapshot, for answering DNS queries. Not
 * thread-safe.
 */
final class DnsServiceLookup {
  /**
   * The number of Services that are cached. A large Service is expensive to decode and is looked up
   * once for each of its pod names.
   */
  private static final int CACHE_SIZE = 8;

  private final ServiceDnsSnapshot facts;
  private final @Nullable NodeGrant client;
  private final Map<String, Entry> cache = new HashMap<>();
  private final Map<String, GlobalServicePlanner> imported = new HashMap<>();
  private final Map<String, ClusterSetServicePlanner> inClusterSet = new HashMap<>();
  private @Nullable ServiceFrontendPlanner frontendTable;

  /** Creates a lookup for the pods of a node, or of this node if {@code client} is null. */
  DnsServiceLookup(ServiceDnsSnapshot facts, @Nullable NodeGrant client) {
    this.facts = facts;
    this.client = client;
  }

  /** A Service whose endpoints are computed on first use. */
  final class Entry {
    private final ServiceSpec spec;
    private final Map<Boolean, List<DnsRankedEndpoint>> endpointLists = new HashMap<>();
    private @Nullable Map<String, List<DnsRankedEndpoint>> byHostname;

    private Entry(ServiceSpec spec) {
      this.spec = spec;
    }

    ServiceSpec spec() {
      return spec;
    }

    boolean isHeadless() {
      return spec.clusterIps().isEmpty();
    }

    /**
     * Returns the Service's endpoints in the order for DNS answers.
     *
     * @param nearest whether to list nearby endpoints first even if the Service does not request it
     */
    List<DnsRankedEndpoint> endpoints(boolean nearest) {
      return endpointLists.computeIfAbsent(
          nearest,
          _ -> {
            var all = frontendTable();
            var planner = all == null ? null : all.planner(spec.id());
            return planner == null ? List.of() : planner.dnsEndpoints(nearest);
          });
    }

    List<DnsRankedEndpoint> endpoints(String hostname) {
      if (byHostname == null) {
        byHostname =
            endpoints(false).stream()
                .collect(Collectors.groupingBy(each -> hostname(each).toLowerCase(Locale.ROOT)));
      }
      return byHostname.getOrDefault(hostname, List.of());
    }
  }

  /** Returns the endpoint's hostname or, if it has none, its address written with dashes. */
  static String hostname(DnsRankedEndpoint endpoint) {
    var own = endpoint.candidate().pod().attributes().hostname();
    return own.isEmpty() ? dashed(endpoint.candidate().address()) : own;
  }

  /**
   * Formats an address as a DNS label with dashes. An IPv6 address is shortened as in RFC 5952,
   * except that the label never ends with a dash.
   */
  private static String dashed(IpAddress address) {
    var text = address.toCanonicalString();
    return (text.endsWith(":") ? text + "0" : text).replace('.', '-').replace(':', '-');
  }

  @Nullable Entry find(String namespace, String name) {
    return find(namespace + "/" + name);
  }

  private @Nullable Entry find(String id) {
    var entry = cache.get(id);
    var trusted = entry == null ? facts.services().get(id) : null;
    if (trusted != null) {
      if (cache.size() == CACHE_SIZE) {
        cache.clear();
      }
      entry = new Entry(trusted.spec());
      cache.put(id, entry);
    }
    return entry;
  }

  boolean hasNamespace(String namespace) {
    return facts.services().hasNamespace(namespace);
  }

  /** Returns whether the namespace has a local Service or a Service of another cluster. */
  boolean hasGlobalNamespace(String namespace) {
    var all = facts.exports().isEmpty() ? null : frontendTable();
    return hasNamespace(namespace)
        || (all != null
            && all.locality().imports().namesWithPrefix(namespace + "/").findAny().isPresent());
  }

  /** Returns the global Service of this name if another cluster exports it, and otherwise null. */
  @Nullable GlobalServicePlanner findImported(String namespace, String name) {
    var all = facts.exports().isEmpty() ? null : frontendTable();
    if (all == null) {
      return null;
    }
    if (imported.size() == CACHE_SIZE) {
      imported.clear();
    }
    return imported.computeIfAbsent(
        namespace + "/" + name,
        id -> {
          var global = all.global(id);
          return global != null && global.service().exporters().getLast().isRemote()
              ? global
              : null;
        });
  }

  /** Returns the Service of this name in {@code clusterset.local}, or null if there is none. */
  @Nullable ClusterSetServicePlanner findInClusterSet(String namespace, String name) {
    var local = facts.exports().isEmpty() ? find(namespace, name) : null;
    var all =
        facts.exports().isEmpty() && (local == null || local.spec.options().export() == null)
            ? null
            : frontendTable();
    if (all == null) {
      return null;
    }
    if (inClusterSet.size() == CACHE_SIZE) {
      inClusterSet.clear();
    }
    return inClusterSet.computeIfAbsent(namespace + "/" + name, all::clusterSet);
  }

  /**
   * Returns whether this node answers for a name in {@code clusterset.local}. Outside a cluster
   * set, it answers only for its own exports, because another implementation may serve the zone.
   */
  boolean servesClusterSetName(DomainName name) {
    var path = name.relativeTo(DnsZoneSettings.CLUSTER_SET).reversed();
    return isInClusterSet()
        || (path.size() >= 3 && findInClusterSet(path.get(1), path.get(2)) != null);
  }

  boolean isInClusterSet() {
    return facts.view().clusterSet().isMember();
  }

  /** Returns whether the name is that of this node's cluster or of an admitted cluster. */
  boolean isCluster(String name) {
    return cluster().equalsIgnoreCase(name)
        || facts.view().clusterSet().clusters().containsKey(name);
  }

  /**
   * Returns the Services that may have the given address as a ClusterIP or an endpoint, for a
   * reverse DNS lookup. The list can include Services that do not have the address, so the caller
   * must check each Service.
   */
  List<Entry> candidatesAt(IpAddress address) {
    var ids = facts.services().candidatesAt(address);
    var all = frontendTable();
    ids.addAll(all == null ? Set.of() : all.claimedAt(address));
    return ids.stream().map(this::find).filter(Objects::nonNull).toList();
  }

  /** Returns the Services in {@code clusterset.local} that may have a remote endpoint address. */
  List<ClusterSetServicePlanner> importsAt(IpAddress address) {
    var all = facts.exports().isEmpty() ? null : frontendTable();
    return all == null
        ? List.of()
        : all.locality().imports().candidatesAt(address).stream()
            .map(all::clusterSet)
            .filter(Objects::nonNull)
            .toList();
  }

  /**
   * Returns whether the address is in a pod CIDR of the cluster set, or in a service CIDR. Reverse
   * lookups for such addresses are not forwarded, because no upstream server knows them.
   */
  boolean isClusterAddress(IpAddress address) {
    var settings = facts.view().fabricSettings();
    return settings != null
        && Stream.of(
                settings.clusterCidrs(),
                settings.serviceCidrs(),
                facts.view().clusterSet().remoteCidrs())
            .flatMap(Set::stream)
            .anyMatch(range -> range.contains(address));
  }

  String cluster() {
    return facts.plan().self().cluster();
  }

  private @Nullable ServiceFrontendPlanner frontendTable() {
    frontendTable = frontendTable == null ? facts.frontendTable(client) : frontendTable;
    return frontendTable;
  }
}
