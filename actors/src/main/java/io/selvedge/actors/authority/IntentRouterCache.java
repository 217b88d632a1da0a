// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import io.selvedge.actors.allocation.NodeKeys;
import io.selvedge.model.Intent;
import io.selvedge.model.Intent.ServiceIntent;
import io.selvedge.model.Memo;
import io.selvedge.model.ServiceSpec;
import io.selvedge.model.Subject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * What was made of the last intent: to compare a large one is cheap, and to digest or route it is
 * not. Owned by one thread.
 */
public final class IntentRouterCache {
    private final Memo<Placed, ServiceSpec> specs = new Memo<>();
    private @Nullable Digested last;
    private String digest = "";

    /**
     * What counts of an intent: of services their names alone, as pods come and go all day, and the
     * Cluster need not take an intent in for each.
     */
    private record Digested(
            Intent intent, SortedMap<String, NodeKeys> keys, SortedSet<String> services) {}

    /**
     * @param nodes of its pods, in their order; null for one that is none of the fabric
     */
    private record Placed(ServiceIntent service, List<@Nullable Subject> nodes) {}

    /** A service as it is published, where the nodes of these names are present. */
    ServiceSpec spec(String name, ServiceIntent service, Map<String, Subject> present) {
        var nodes = new ArrayList<@Nullable Subject>();
        service.podsByNode().keySet().forEach(node -> nodes.add(present.get(node)));
        return specs.get(
                name,
                new Placed(service, nodes),
                () -> {
                    var pods = new ArrayList<ServiceSpec.Pod>();
                    service.podsByNode()
                            .forEach((node, own) ->
                                    own.forEach(pod -> pods.add(pod.on(present.get(node)))));
                    return service.spec().withPods(pods);
                });
    }

    /** What tells intents apart. */
    String digest(Intent intent, SortedMap<String, NodeKeys> keys) {
        var now =
                new Digested(
                        new Intent(intent.fabric(), intent.nodes(), intent.communities()),
                        keys,
                        new TreeSet<>(intent.services().keySet()));
        if (!now.equals(last)) {
            digest = CanonicalForm.digest(now);
            last = now;
            specs.retain(now.services());
        }
        return digest;
    }
}
