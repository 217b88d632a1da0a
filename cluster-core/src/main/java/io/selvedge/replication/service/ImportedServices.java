// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.service;

import io.selvedge.model.Cidr;
import io.selvedge.model.ExportedService;
import io.selvedge.model.ImmutableCopies;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.model.ServiceSpec;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedMemberCluster;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the Services that the partners of a cluster export to it. For each
 * partner it uses the copy of the connector that receives the traffic, because only that connector
 * knows which endpoints it can reach. Creating a snapshot decodes no Service.
 */
public final class ImportedServices {
  private final TrustedClusterSetView clusterSet;

  /** The name of the own cluster, which {@link #clusterSet} lacks outside a cluster set. */
  private final String self;

  private final SortedMap<String, SelectedExportCopy> sources = new TreeMap<>();

  /** The chosen copy of a partner's exports. */
  private record SelectedExportCopy(
      TrustedMemberCluster cluster, TrustedServices services, boolean reachable) {}

  /** Creates the snapshot for a cluster as a whole, in which any connector may provide a route. */
  public ImportedServices(TrustedFabricView view, TrustedServiceExports exports) {
    this(view, exports, connectorsOf(view));
  }

  /**
   * Creates the snapshot for one node.
   *
   * @param connectors the connectors of the own cluster that the node can use, best first
   */
  public ImportedServices(
      TrustedFabricView view, TrustedServiceExports exports, List<RecordSubjectId> connectors) {
    this.clusterSet = view.clusterSet();
    this.self =
        clusterSet.self().isEmpty() && !view.grants().isEmpty()
            ? view.grants().firstKey().cluster()
            : clusterSet.self();
    if (exports.isEmpty()) {
      return;
    }
    var usable = connectors.stream().map(view::clusterRoutes).toList();
    var reported =
        Stream.concat(usable.stream(), connectorsOf(view).stream().map(view::clusterRoutes))
            .toList();
    for (var partner : clusterSet.partners()) {
      var name = partner.name();
      var copies = exports.of(name);
      if (copies.isEmpty()) {
        continue;
      }
      var connector =
          reported.stream()
              .sorted(Comparator.comparing(routes -> !routes.reaches(name)))
              .flatMap(routes -> Stream.ofNullable(routes.clusters().get(name)))
              .map(RemoteClusterRoutes.Route::connector)
              .filter(
                  used -> partner.connectors().stream().anyMatch(each -> each.name().equals(used)))
              .findFirst()
              .orElse(copies.firstKey());
      sources.put(
          name,
          new SelectedExportCopy(
              partner,
              exports.of(name, connector),
              usable.stream().anyMatch(routes -> routes.reaches(name))));
    }
  }

  private static List<RecordSubjectId> connectorsOf(TrustedFabricView view) {
    var settings = view.fabricSettings();
    return settings == null ? List.of() : List.copyOf(settings.connectors().keySet());
  }

  /** Returns the {@code namespace/name} of every Service that a partner exports. */
  public SortedSet<String> names() {
    return sources.values().stream()
        .flatMap(each -> each.services().names())
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** Returns the {@link #names} that start with a prefix, possibly more than once. */
  public Stream<String> namesWithPrefix(String prefix) {
    return sources.values().stream().flatMap(each -> each.services().namesWithPrefix(prefix));
  }

  /** Returns the headless Services that may have an endpoint with the address. */
  public SortedSet<String> candidatesAt(IpAddress address) {
    var names = new TreeSet<String>();
    sources.values().forEach(each -> names.addAll(each.services().candidatesAt(address)));
    return names;
  }

  /** Returns the number of Services that a partner exports. */
  public long count(String cluster) {
    var source = sources.get(cluster);
    return source == null ? 0 : source.services().names().distinct().count();
  }

  /** Returns whether a connector reports a route to a partner that exports Services. */
  public boolean reaches(String cluster) {
    var source = sources.get(cluster);
    return source != null && source.reachable();
  }

  /**
   * Merges the exports of the Service {@code namespace/name} with the local Service. Remote
   * endpoints outside the Communities that the two clusters share are omitted; endpoints of
   * clusters that are down are not.
   *
   * @param local the Service of that name in the own cluster, or null. It is ignored unless it is
   *     global.
   * @return null if no cluster has a global Service of that name
   */
  public @Nullable GlobalService get(String id, @Nullable ServiceSpec local) {
    return get(id, local, _ -> true);
  }

  /** Merges like {@link #get(String, ServiceSpec)}, but reads only the exports of some partners. */
  public @Nullable GlobalService get(
      String id, @Nullable ServiceSpec local, Predicate<String> partners) {
    var exporters = exporters(id, local, partners, ExportedService::isGlobal);
    exporters.sort(
        Comparator.comparing(GlobalService.Exporter::isRemote)
            .thenComparing(each -> !each.cluster().equals(clusterSet.host())));
    return exporters.isEmpty() ? null : new GlobalService(exporters);
  }

  /**
   * Merges the Services {@code namespace/name} that have a ServiceExport. Endpoints are omitted as
   * in {@link #get(String, ServiceSpec)}.
   *
   * @param local the Service of that name in the own cluster, or null. It is ignored if it has no
   *     ServiceExport or has an {@link #exportViolation}, as it is in the other clusters.
   * @return null if no cluster exports a Service of that name with a ServiceExport
   */
  public @Nullable ClusterSetService clusterSet(String id, @Nullable ServiceSpec local) {
    var exporters =
        exporters(
            id,
            local == null
                    || !ExportedService.isInClusterSet(local)
                    || exportViolation(local) != null
                ? null
                : local,
            _ -> true,
            ExportedService::isInClusterSet);
    return exporters.isEmpty() ? null : new ClusterSetService(exporters);
  }

  /**
   * Returns the reason why the own cluster may not export one of its Services, or null if it may or
   * is in no cluster set. The endpoints are not checked.
   */
  public @Nullable String exportViolation(ServiceSpec local) {
    var own = clusterSet.own();
    return own == null
        ? null
        : ServiceExportLimitCheck.violation(local.withPods(List.of()), own.admission());
  }

  private List<GlobalService.Exporter> exporters(
      String id,
      @Nullable ServiceSpec local,
      Predicate<String> partners,
      Predicate<ServiceSpec> isPublished) {
    var own = clusterSet.own();
    var exporters = new ArrayList<GlobalService.Exporter>();
    var here = own == null ? null : own.profile();
    var zone = here == null ? "" : here.zone();
    var region = here == null ? "" : here.region();
    if (local != null && isPublished.test(local)) {
      exporters.add(
          new GlobalService.Exporter(
              self,
              zone,
              region,
              GlobalService.Proximity.CLUSTER,
              ExportedService.of(local, local.pods()).spec()));
    }
    sources.forEach((name, source) -> {
      var exported = partners.test(name) ? source.services().get(id) : null;
      var there = source.cluster().profile();
      // The parts of an export can exceed the limit together, although each part is valid.
      if (exported == null
          || there == null
          || own == null
          || !isPublished.test(exported.spec())
          || exported.spec().ports().size() > ServiceExportLimitCheck.MAX_PORTS) {
        return;
      }
      var shared =
          own.sharedWith(source.cluster()).stream()
              .flatMap(community -> source.cluster().podCidrs(community).stream())
              .toList();
      var pods =
          exported.spec().pods().stream().filter(pod -> isWithin(pod.address(), shared)).toList();
      var proximity =
          !zone.isEmpty() && zone.equals(there.zone())
              ? GlobalService.Proximity.ZONE
              : !region.isEmpty() && region.equals(there.region())
                  ? GlobalService.Proximity.REGION
                  : GlobalService.Proximity.ALL;
      exporters.add(
          new GlobalService.Exporter(
              name, there.zone(), there.region(), proximity, exported.spec().withPods(pods)));
    });
    return exporters;
  }

  private static boolean isWithin(@Nullable IpAddress address, List<Cidr> prefixes) {
    return address != null && address.isWithin(prefixes);
  }

  /**
   * Returns the Services whose exports, or the state of whose exporters, may differ from an earlier
   * snapshot.
   */
  public Set<String> changedSince(ImportedServices before) {
    var changed = new HashSet<String>();
    boolean sameOwn =
        Objects.equals(clusterSet.own(), before.clusterSet.own())
            && clusterSet.host().equals(before.clusterSet.host());
    for (var cluster : ImmutableCopies.union(sources.keySet(), before.sources.keySet())) {
      var now = sources.get(cluster);
      var then = before.sources.get(cluster);
      if (sameOwn
          && now != null
          && then != null
          && now.reachable() == then.reachable()
          && now.cluster().equals(then.cluster())) {
        changed.addAll(now.services().changedSince(then.services()));
      } else {
        Stream.of(now, then)
            .filter(Objects::nonNull)
            .flatMap(each -> each.services().names())
            .forEach(changed::add);
      }
    }
    return changed;
  }
}
