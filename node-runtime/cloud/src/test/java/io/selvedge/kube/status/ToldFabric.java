// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.selvedge.intent.Declared;
import io.selvedge.intent.IntentAssembly;
import io.selvedge.intent.IntentKind;
import io.selvedge.intent.IntentResult;
import io.selvedge.intent.LastGood;
import io.selvedge.intent.manifest.IntentTexts;
import io.selvedge.intent.manifest.ManifestReader;
import io.selvedge.kube.status.NodePollResult.Told;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/**
 * A fake Kubernetes cluster with scripted node reports, for status tests. It declares the connector node0 and the edges node1 to node3, all members of the Community line-1. Every node reports healthy tunnels unless a test changes its report.
 */
final class ToldFabric {
    private final SortedMap<String, Told> nodes = new TreeMap<>();
    private final Map<String, Declared.Whole> objects = new TreeMap<>();
    private Set<String> believed = Set.of("node0", "node1", "node2", "node3");

    ToldFabric() {
        add("fabrics/beijing", IntentTexts.fabricOf(-1));
        for (int i = 0; i < 4; i++) {
            var all = IntentTexts.fabricOf(i);
            add("nodes/node" + i, all.substring(all.lastIndexOf("---")));
            tell("node" + i, 3);
        }
        group("beijing.connector", "beijing.node1", "beijing.node2", "beijing.node3");
    }

    /**
     * Adds an object in parsed form without line numbers, as an API server provides it.
     */
    @SuppressWarnings("unchecked") // all manifests in these tests are maps
    void add(String place, String manifest) {
        var yaml = new Load(LoadSettings.builder().build());
        objects.put(
                place, ManifestReader.read(place, (Map<String, ?>) yaml.loadFromString(manifest)));
    }

    void group(String... members) {
        add(
                "communities/line-1",
                """
                apiVersion: fabedge.io/v1alpha1
                kind: Community
                metadata: { name: line-1 }
                spec: { members: [%s] }
                """
                        .formatted(String.join(", ", members)));
    }

    void believe(String... members) {
        believed = Set.of(members);
    }

    /**
     * Sets a node's report: its number of peers, and the peers that do not respond to it.
     */
    void tell(String node, int peers, String... silent) {
        nodes.put(
                node,
                new Told(true, true, peers - silent.length, new TreeSet<>(List.of(silent)), true));
    }

    void silence(String node) {
        nodes.put(node, new Told(false, false, 0, Set.of(), true));
    }

    void forget(String node) {
        nodes.remove(node);
    }

    /**
     * Returns the declarations of the object at the path, or an empty result if the object does not exist.
     */
    Declared.Whole declaredBy(String place) {
        return objects.getOrDefault(place, new Declared.Whole(List.of(), List.of()));
    }

    Declared.Whole declared() {
        return new Declared.Whole(
                objects.values().stream().flatMap(each -> each.declarations().stream()).toList(),
                objects.values().stream().flatMap(each -> each.rejections().stream()).toList());
    }

    IntentResult reading() {
        return IntentAssembly.assemble("kubernetes", declared(), LastGood.NOTHING);
    }

    ClusterIntent wanted() {
        return ClusterIntent.of(declared(), reading());
    }

    StatusCalculator assessment() {
        return new StatusCalculator(
                wanted(),
                objects.keySet(),
                new NodePollResult(nodes, new HashMap<>(Map.of("line-1", believed))));
    }

    /**
     * Returns the computed status conditions of the object at the path, such as {@code nodes/node1}.
     */
    SortedMap<ConditionType, StatusCondition> find(String place) {
        return assessment().of(object(place, Map.of()));
    }

    StatusCondition carries(String place) {
        var finding = find(place).get(ConditionType.CARRIES);
        if (finding == null) {
            throw new AssertionError("no Ready condition for " + place);
        }
        return finding;
    }

    /**
     * Returns the object at the path as an API server provides it.
     * @param status the object's current status, or null if it has none
     */
    ObservedObject object(String place, @Nullable Map<String, Object> status) {
        var plural = place.substring(0, place.indexOf('/'));
        var kind =
                Stream.of(IntentKind.values())
                        .filter(each -> each.plural().equals(plural))
                        .findFirst()
                        .orElseThrow();
        var object = new GenericKubernetesResource();
        object.setMetadata(
                new ObjectMetaBuilder()
                        .withName(place.substring(plural.length() + 1))
                        .withUid("uid of " + place)
                        .withGeneration(plural.equals("nodes") ? null : 7L)
                        .build());
        var fields = new HashMap<String, Object>();
        if (status != null) {
            fields.put("status", status);
        }
        object.setAdditionalProperties(fields);
        return ObservedObject.of(kind, object, declaredBy(place));
    }
}
