// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.OfEndpointSlice;
import io.selvedge.intent.DeclaredManifestObject.OfFabric;
import io.selvedge.intent.DeclaredManifestObject.OfNode;
import io.selvedge.intent.DeclaredManifestObject.OfService;
import io.selvedge.intent.DeclaredManifestObject.OfServiceExport;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.InvertedIndex;
import io.selvedge.model.MemoizingCache;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.ServiceSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Updates an assembled intent when Nodes, Communities, Services, EndpointSlices, ServiceExports or
 * the objects for network policies change. Only the affected objects are assembled again. Any
 * change that conflicts with another object or affects the whole fabric is left to the {@link
 * IntentAssembler}, whose result is always the same as that of this class. Not thread-safe.
 */
final class IncrementalIntentAssembler {
  private final String source;
  private final PolicyAssembler.Cache policies;
  private IntentSourceReadResult.Snapshot read;
  private IntentLoadResult.Loaded withoutPolicies;
  private IntentLoadResult.Loaded result;

  private @Nullable IncrementalTopologyAssembler topology;

  private final InvertedIndex<String, DeclaredManifestObject> slicesByService =
      new InvertedIndex<>(slice -> List.of(serviceOf(slice)));
  private final InvertedIndex<String, DeclaredManifestObject> slicesByNode =
      new InvertedIndex<>(slice -> ((OfEndpointSlice) slice).podsByNode().keySet());
  private final InvertedIndex<String, DeclaredManifestObject> servicesByClaim =
      new InvertedIndex<>(IncrementalIntentAssembler::claims);

  /** One assembled Service, which is null if the intent omits it, and its warnings. */
  private record AssembledService(@Nullable ServiceIntent intent, Set<ManifestError> errors) {}

  /** Continues from a complete assembly that is stable and has no conflicting Services. */
  IncrementalIntentAssembler(
      String source,
      IntentSourceReadResult.Snapshot read,
      IntentLoadResult.Loaded withoutPolicies,
      IntentLoadResult.Loaded result,
      PolicyAssembler.Cache policies) {
    this.source = source;
    this.read = read;
    this.withoutPolicies = withoutPolicies;
    this.result = result;
    this.policies = policies;
  }

  /**
   * Returns the result for the next snapshot, or null if all objects must be assembled again. This
   * object must not be used after it has returned null or thrown an exception.
   */
  @Nullable IntentLoadResult update(
      String name, IntentSourceReadResult.Snapshot now, LastGoodManifestObjects last) {
    if (!(read.declarations() instanceof SortedManifestObjectList earlier
        && now.declarations() instanceof SortedManifestObjectList current
        && name.equals(source)
        && last.equals(result.good())
        && otherRejections(now).equals(otherRejections(read)))) {
      return null;
    }
    boolean policiesChanged = !now.rejections().equals(read.rejections());
    var good = withoutPolicies.good();
    var topologyKeys = new ArrayList<String>();
    for (var key : current.byTitle().changedKeys(earlier.byTitle())) {
      var declared = current.byTitle().get(key);
      if (IntentObjectKind.isPolicyKey(key)) {
        policiesChanged = true;
        continue;
      }
      if (IntentObjectKind.isNodeOrCommunityKey(key)) {
        topologyKeys.add(key);
        policiesChanged |= affectsPods(declared, earlier.withTitle(key));
      } else if (!IntentObjectKind.isServiceKey(key)) {
        return null;
      }
      if (declared == null && mayFallBack(key)) {
        return null;
      }
      good = good.withObject(key, declared);
    }
    var withTopology =
        topologyKeys.isEmpty()
            ? withoutPolicies
            : topology().update(topologyKeys, withoutPolicies, good);
    var next = withTopology == null ? null : updateServices(withTopology, good);
    if (next == null) {
      return null;
    }
    result =
        policiesChanged
            ? (IntentLoadResult.Loaded) PolicyAssembler.addTo(next, now, last, policies)
            : withSamePolicies(next);
    withoutPolicies = next;
    read = now;
    return result;
  }

  private IncrementalTopologyAssembler topology() {
    if (topology == null) {
      topology = new IncrementalTopologyAssembler(source, fabric(), read, withoutPolicies.good());
    }
    return topology;
  }

  /** Returns whether a Node with Pods is added or removed. A directory warns if it is missing. */
  private boolean affectsPods(
      @Nullable DeclaredManifestObject now, @Nullable DeclaredManifestObject before) {
    var declared = result.intent().policies();
    return (now == null || before == null)
        && !declared.listsAllPods()
        && (now == null ? before : now) instanceof OfNode node
        && declared.podsByNode().containsKey(node.node().name());
  }

  private static List<IntentSourceReadResult.Rejection> otherRejections(
      IntentSourceReadResult.Snapshot all) {
    return all.rejections().stream()
        .filter(each -> !IntentObjectKind.isPolicyKey(each.key()))
        .toList();
  }

  /** Returns whether an object without a declaration may retain its last valid version. */
  private boolean mayFallBack(String key) {
    return read.rejections().stream()
        .anyMatch(each -> each.key().isEmpty() || each.key().equals(key));
  }

  private IntentLoadResult.Loaded withSamePolicies(IntentLoadResult.Loaded next) {
    var errors = new TreeSet<>(result.errors());
    withoutPolicies.errors().forEach(errors::remove);
    errors.addAll(next.errors());
    var good = result.good();
    for (var key : next.good().changedKeys(withoutPolicies.good())) {
      good = good.withObject(key, next.good().objects().get(key));
    }
    return new IntentLoadResult.Loaded(
        next.intent().withPolicies(result.intent().policies()), List.copyOf(errors), good);
  }

  /**
   * Returns the result without policies for the given objects, or null if it is unknown.
   *
   * @param partial the result in which only the Services are still outdated
   */
  private IntentLoadResult.@Nullable Loaded updateServices(
      IntentLoadResult.Loaded partial, LastGoodManifestObjects good) {
    var old = withoutPolicies.good();
    var affected = new TreeSet<String>();
    for (var key : good.changedKeys(old)) {
      var versions = Stream.of(old, good).flatMap(all -> Stream.ofNullable(all.get(key)));
      if (IntentObjectKind.isServiceKey(key)) {
        for (var object : versions.toList()) {
          if (affectsOthers(object)) {
            return null;
          }
          affected.add(serviceOf(object));
        }
        if (hasConflict(good.get(key), good)) {
          return null;
        }
      } else if (versions.findFirst().orElse(null) instanceof OfNode node
          && !endpointInputs(old.get(key)).equals(endpointInputs(good.get(key)))) {
        slicesByNode.keys(good.ofKind(IntentObjectKind.ENDPOINTS), node.node().name()).stream()
            .map(slice -> serviceOf(Objects.requireNonNull(good.get(slice))))
            .forEach(affected::add);
      }
    }
    if (affected.contains(ServiceSpec.API_SERVER)) {
      return null; // The API servers are in the fabric's settings.
    }
    var before = new TreeMap<String, AssembledService>();
    affected.forEach(id -> before.put(id, assemble(id, old)));
    var services = PersistentSortedMap.copyOf(partial.intent().services());
    var errors = new TreeSet<>(partial.errors());
    for (var entry : before.entrySet()) {
      var now = assemble(entry.getKey(), good);
      services = services.with(entry.getKey(), now.intent());
      replaceErrors(errors, entry.getValue().errors(), now.errors());
    }
    return new IntentLoadResult.Loaded(
        partial.intent().withServices(services), List.copyOf(errors), good);
  }

  /**
   * Applies the difference between the errors of two versions of a few objects to the errors of all
   * objects. An error of both versions may result from the absence of the other objects, or may be
   * a part of a summary, so it is neither added nor removed.
   */
  static void replaceErrors(
      Set<ManifestError> all, Set<ManifestError> before, Set<ManifestError> now) {
    before.stream().filter(each -> !now.contains(each)).forEach(all::remove);
    now.stream().filter(each -> !before.contains(each)).forEach(all::add);
  }

  /** Returns the properties of a Node on which the endpoints on that node depend. */
  private static List<Object> endpointInputs(@Nullable DeclaredManifestObject object) {
    return object instanceof OfNode(var node, _, _, _, _, _, _, _)
        ? List.of(node.roles(), node.zone(), node.publicAddresses(), node.cloudAccess().addresses())
        : List.of();
  }

  /**
   * Returns whether an object matters beyond its Service: external addresses compete, and all
   * Services outside the CIDRs share one error.
   */
  private boolean affectsOthers(DeclaredManifestObject object) {
    return object instanceof OfService service
        && (service.spec().hasExposure()
            || !service.spec().clusterIps().stream()
                .allMatch(new FabricCidrCheck(fabric())::isInServiceCidr));
  }

  private static String serviceOf(DeclaredManifestObject object) {
    return switch (object) {
      case OfService service -> service.spec().id();
      case OfEndpointSlice slice -> slice.service();
      case OfServiceExport export -> export.id();
      default -> throw new AssertionError(object.key());
    };
  }

  /** Returns whether a cluster IP or node port of an object is used twice. */
  private boolean hasConflict(
      @Nullable DeclaredManifestObject object, LastGoodManifestObjects good) {
    var claims = claims(object);
    var services = good.ofKind(IntentObjectKind.SERVICE);
    return Set.copyOf(claims).size() < claims.size()
        || claims.stream().anyMatch(each -> servicesByClaim.keys(services, each).size() > 1);
  }

  private static List<String> claims(@Nullable DeclaredManifestObject object) {
    var claims = new ArrayList<String>();
    if (object instanceof OfService service) {
      service.clusterIps().forEach(address -> claims.add(address.value().toString()));
      service.spec().ports().stream()
          .filter(port -> port.nodePort() != 0)
          .forEach(port -> claims.add(port.protocol() + port.nodePort()));
    }
    return claims;
  }

  private AssembledService assemble(String id, LastGoodManifestObjects good) {
    var keys = new ArrayList<>(slicesByService.keys(good.ofKind(IntentObjectKind.ENDPOINTS), id));
    keys.add(DeclaredManifestObject.key("Service", id));
    keys.add(DeclaredManifestObject.key("ServiceExport", id));
    var own = keys.stream().flatMap(key -> Stream.ofNullable(good.get(key))).toList();
    var objects =
        new EffectiveManifestObjects(
            new IntentSourceReadResult.Snapshot(own, List.of()), LastGoodManifestObjects.EMPTY);
    var assembler =
        new ServiceListAssembler(
            objects,
            fabric(),
            name -> (OfNode) good.get(DeclaredManifestObject.key("Node", name)),
            new MemoizingCache<>());
    var services = assembler.assemble();
    services.replaceAll(this::withCheckedExposure);
    assembler.limitSizes(services);
    return new AssembledService(services.get(id), new TreeSet<>(objects.errors()));
  }

  /**
   * Reuses the {@link ServiceExternalAddressFilter} of a Service, which its endpoints do not
   * affect.
   */
  private ServiceIntent withCheckedExposure(String id, ServiceIntent service) {
    var checked = withoutPolicies.intent().services().get(id);
    return checked == null || !service.spec().hasExposure()
        ? service
        : new ServiceIntent(
            service.spec().withExposure(checked.spec().exposure()), service.podsByNode());
  }

  private OfFabric fabric() {
    return (OfFabric)
        Objects.requireNonNull(withoutPolicies.good().get(EffectiveManifestObjects.FABRIC));
  }
}
