// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.fabric.FabricMemberIndex;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.MemoizingCache;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.PolicyIntent;
import io.selvedge.model.ServiceRecordSplitter;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.Subject;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Caches the digest and the service specs that were computed from the last desired state (intent).
 * Checking whether a large intent has changed is much cheaper than computing these results again.
 * Not thread-safe.
 */
public final class IntentRouterCache {
    private final MemoizingCache<PlacedService, ServiceSpec> specs = new MemoizingCache<>();
    private PersistentSortedMap<String, ServiceIntent> services = PersistentSortedMap.empty();
    private PersistentSortedMap<String, ServiceIntent> parts = PersistentSortedMap.empty();
    private @Nullable List<String> partNames;
    private @Nullable DigestInput last;
    private String digest = "";

    /** The parts of {@link #checkedParts} that {@link #checkedNames} lacks. */
    private final SortedSet<String> unnamed = new TreeSet<>();

    private PersistentSortedMap<String, ServiceIntent> checkedParts = PersistentSortedMap.empty();
    private Map<String, EntityId> checkedNames = Map.of();

    /**
     * The parts of the desired state (intent) that its digest covers. Services are represented only
     * by their names. Their pods change constantly, and including the pods would create a new
     * revision in the Fabric entity for each change. The component names are part of the digest and
     * must not change.
     */
    private record DigestInput(
            Intent intent, SortedMap<String, NodeKeys> keys, List<String> services) {}

    /**
     * The cache key of a service spec: the service and the nodes that run its pods.
     *
     * @param nodes the ids of the nodes that run the pods, in order; an element is null for a node
     *     that is not in the fabric
     */
    private record PlacedService(ServiceIntent service, List<@Nullable Subject> nodes) {}

    /**
     * Returns the service spec to publish, in which each pod's node name is replaced by the node's
     * id.
     *
     * @param present the ids of the fabric's current nodes, by node name
     */
    ServiceSpec spec(String name, ServiceIntent service, Map<String, Subject> present) {
        var nodes = new ArrayList<@Nullable Subject>();
        service.podsByNode().keySet().forEach(node -> nodes.add(present.get(node)));
        return specs.get(
                name,
                new PlacedService(service, nodes),
                () -> {
                    var pods = new ArrayList<ServiceSpec.Pod>();
                    service.podsByNode()
                            .forEach((node, own) ->
                                    own.forEach(pod -> pods.add(pod.withNode(present.get(node)))));
                    return service.spec().withPods(pods);
                });
    }

    /** Returns the services as they are published, with large services split into parts. */
    PersistentSortedMap<String, ServiceIntent> split(Intent intent) {
        var now = PersistentSortedMap.copyOf(intent.services());
        var next = parts;
        for (var id : now.changedKeys(services)) {
            var service = now.get(id);
            var own =
                    service == null
                            ? Map.<String, ServiceIntent>of()
                            : ServiceRecordSplitter.split(id, service);
            var names = new HashSet<>(own.keySet());
            names.add(id);
            names.addAll(PersistentSortedMap.withPrefix(parts, ServiceRecordSplitter.partPrefix(id)).keySet());
            for (var name : names) {
                if (parts.containsKey(name) != own.containsKey(name)) {
                    partNames = null;
                    specs.remove(name);
                }
                next = next.with(name, own.get(name));
            }
        }
        services = now;
        parts = next;
        return next;
    }

    /** Returns the service parts that the directory does not list yet. */
    List<String> unnamedServices(PersistentSortedMap<String, ServiceIntent> now, FabricMemberIndex known) {
        unnamed.addAll(
                checkedNames.equals(known.named()) ? now.changedKeys(checkedParts) : now.keySet());
        unnamed.removeIf(name -> !now.containsKey(name) || known.isNamed(EntityKind.SERVICE, name));
        checkedParts = now;
        checkedNames = known.named();
        return List.copyOf(unnamed);
    }

    /** Notes that a directory differs from an earlier directory only by added entities. */
    public void onDirectoryExtended(FabricMemberIndex before, FabricMemberIndex after) {
        if (checkedNames.equals(before.named())) {
            checkedNames = after.named();
        }
    }

    /** Returns the digest that identifies the last {@link #split} intent and its node keys. */
    String digest(Intent intent, SortedMap<String, NodeKeys> keys) {
        if (partNames == null) {
            partNames = List.copyOf(parts.keySet());
        }
        var now =
                new DigestInput(
                        new Intent(intent.fabric(), intent.nodes(), intent.communities())
                                .withPolicies(PolicyIntent.DISABLED),
                        keys,
                        partNames);
        if (!now.equals(last)) {
            digest = CanonicalTextEncoder.digest(now);
            last = now;
        }
        return digest;
    }
}
