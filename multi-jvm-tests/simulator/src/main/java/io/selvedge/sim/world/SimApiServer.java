// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.world;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.LastGoodManifestObjects;
import io.selvedge.intent.ManifestJson;
import io.selvedge.intent.SourceLocation;
import io.selvedge.intent.kubernetes.BulkDeletionLimit;
import io.selvedge.intent.kubernetes.CachedKubernetesObject;
import io.selvedge.intent.kubernetes.IntentCache;
import io.selvedge.intent.kubernetes.KubernetesWatchUpdate;
import io.selvedge.intent.manifest.ManifestReader;
import io.selvedge.model.PolicyIntent;
import io.selvedge.sim.scenario.ScenarioEvent;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A Kubernetes API server with policies, namespaces and pods, and the production {@link
 * IntentCache} and {@link IntentAssembler} through which the authority reads it. The last good
 * objects and their resource versions survive a crash of the authority, like their files.
 */
final class SimApiServer {
  private static final Set<IntentObjectKind> KINDS =
      EnumSet.of(
          IntentObjectKind.FABRIC,
          IntentObjectKind.NODE,
          IntentObjectKind.NAMESPACE,
          IntentObjectKind.POD,
          IntentObjectKind.POLICY,
          IntentObjectKind.CLUSTER_POLICY);

  /** The number of earlier states, of which the oldest is the backup. */
  private static final int BACKUP_AGE = 4;

  private final SortedMap<Key, IntentSourceReadResult.Snapshot> topology = topology();
  private final List<State> states = new ArrayList<>();
  private final IntentAssembler.Cache assemblies = new IntentAssembler.Cache();
  private final Map<IntentObjectKind, Long> storedVersions = new EnumMap<>(IntentObjectKind.class);
  private SortedMap<Key, CachedKubernetesObject> objects = new TreeMap<>();
  private long version = 1;
  private long storedVersion;
  private LastGoodManifestObjects lastGood = LastGoodManifestObjects.EMPTY;
  private IntentCache cache = newCache();

  private record Key(IntentObjectKind kind, String name) implements Comparable<Key> {
    @Override
    public int compareTo(Key other) {
      return kind == other.kind ? name.compareTo(other.name) : kind.compareTo(other.kind);
    }
  }

  private record State(long version, SortedMap<Key, CachedKubernetesObject> objects) {}

  /** Starts the watcher of a new authority process. */
  void restartWatcher(Instant now) {
    cache = newCache();
    storedVersions.forEach(cache::acceptedUpTo);
    list(now);
  }

  private IntentCache newCache() {
    return new IntentCache(
        KINDS,
        lastGood.objects().values().stream().toList(),
        storedVersion,
        BulkDeletionLimit::none);
  }

  /** Makes the watcher list all objects, as it does after a broken connection. */
  void list(Instant now) {
    for (var kind : KINDS) {
      var listed =
          objects.entrySet().stream()
              .filter(each -> each.getKey().kind() == kind)
              .map(Map.Entry::getValue)
              .toList();
      cache.apply(kind, new KubernetesWatchUpdate.FullList(version, listed), now);
    }
    if (cache.isFullyAccepted()) {
      storedVersion = version;
    }
  }

  void loseData(ScenarioEvent.DataLoss kind) {
    var backup =
        kind == ScenarioEvent.DataLoss.EMPTIED || states.isEmpty()
            ? new State(1, new TreeMap<>())
            : states.getFirst();
    objects = new TreeMap<>(backup.objects());
    version =
        kind == ScenarioEvent.DataLoss.RESTORED_AND_CAUGHT_UP ? version + 1 : backup.version();
    states.clear();
  }

  /** Creates, updates and deletes objects until the server has the desired state. */
  void write(PolicyIntent desired, Instant now) {
    var next = declare(desired);
    next.forEach((key, declared) -> {
      var before = objects.get(key);
      if (before == null || !before.declared().equals(declared)) {
        var object = new CachedKubernetesObject(key.name(), ++version, declared, "");
        objects.put(key, object);
        cache.apply(key.kind(), new KubernetesWatchUpdate.Changed(object), now);
      }
    });
    for (var key : List.copyOf(objects.keySet())) {
      if (!next.containsKey(key)) {
        objects.remove(key);
        cache.apply(key.kind(), new KubernetesWatchUpdate.Deleted(key.name(), ++version), now);
      }
    }
    states.add(new State(version, new TreeMap<>(objects)));
    if (states.size() > BACKUP_AGE) {
      states.removeFirst();
    }
  }

  /** Returns the desired state that the authority derives. */
  PolicyIntent read() {
    var declared = (IntentSourceReadResult.Snapshot) cache.declared();
    var result = IntentAssembler.assemble("the simulator", declared, lastGood, assemblies);
    if (!(result instanceof IntentLoadResult.Loaded loaded)) {
      throw new IllegalStateException("failed to assemble the intent: " + result.errors());
    }
    lastGood = loaded.good();
    for (var kind : KINDS) {
      if ((kind.isPolicy() || kind == IntentObjectKind.NAMESPACE)
          && cache.acceptedVersion(kind) > 0) {
        storedVersions.put(kind, cache.acceptedVersion(kind));
      }
    }
    return loaded.intent().policies();
  }

  private SortedMap<Key, IntentSourceReadResult.Snapshot> declare(PolicyIntent desired) {
    var all = new TreeMap<>(topology);
    desired
        .policies()
        .forEach((id, policy) -> {
          var declared =
              new DeclaredManifestObject.OfPolicy(policy, location(id), false, ManifestJson.EMPTY);
          all.put(new Key(declared.kind(), id), single(declared));
        });
    desired
        .namespaces()
        .forEach((name, labels) ->
            all.put(
                new Key(IntentObjectKind.NAMESPACE, name),
                single(
                    new DeclaredManifestObject.OfNamespace(
                        name, location(name), labels, ManifestJson.EMPTY))));
    for (var node : desired.podsByNode().entrySet()) {
      for (var pod : node.getValue().values()) {
        all.put(
            new Key(IntentObjectKind.POD, pod.id()),
            single(
                new DeclaredManifestObject.OfPod(
                    pod, location(pod.id()), node.getKey(), ManifestJson.EMPTY)));
      }
    }
    return all;
  }

  private static SourceLocation location(String name) {
    return new SourceLocation("objects/" + name, 0, 0, "");
  }

  private static IntentSourceReadResult.Snapshot single(DeclaredManifestObject declared) {
    return new IntentSourceReadResult.Snapshot(List.of(declared), List.of());
  }

  /** Returns the smallest valid fabric. {@link SimAuthority} declares the actual nodes. */
  private static SortedMap<Key, IntentSourceReadResult.Snapshot> topology() {
    var connector = Map.of("node", "n0", "publicAddresses", List.of("192.0.2.1"));
    var fabric =
        Map.of(
            "clusterCIDRs", List.of("10.244.0.0/16"),
            "serviceCIDRs", List.of("10.96.0.0/16"),
            "connectors", List.of(connector));
    var node = Map.of("podCIDRs", List.of("10.244.0.0/24"));
    var objects = new TreeMap<Key, IntentSourceReadResult.Snapshot>();
    add(objects, IntentObjectKind.FABRIC, SimAuthority.CLUSTER, fabric);
    add(objects, IntentObjectKind.NODE, "n0", node);
    return objects;
  }

  private static void add(
      Map<Key, IntentSourceReadResult.Snapshot> objects,
      IntentObjectKind kind,
      String name,
      Object spec) {
    var labels = Map.of(IntentAssembler.CONNECTOR_LABEL, "");
    var manifest =
        Map.of(
            "apiVersion", kind.apiVersion(),
            "kind", kind.kindName(),
            "metadata", Map.of("name", name, "labels", labels),
            "spec", spec);
    objects.put(new Key(kind, name), ManifestReader.read(kind.plural() + "/" + name, manifest));
  }
}
