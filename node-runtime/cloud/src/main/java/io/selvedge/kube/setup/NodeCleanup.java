// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.setup;

import io.fabric8.kubernetes.api.model.ManagedFieldsEntry;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.selvedge.intent.IntentKind;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.kube.model.ManagedResourceKind;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Removes the conditions and annotations that Selvedge wrote to Nodes. An empty server-side apply
 * removes exactly the fields that its field manager owns, so values that users set remain.
 */
public record NodeCleanup(KubeApiClient cluster) {
    /** The field managers of the status conditions and of the operator's annotations. */
    private static final Set<String> MANAGERS = Set.of("selvedge", ManagedResourceKind.MANAGER);

    private static final long PAGE_SIZE = 100;

    /** Cleans all Nodes, and returns the number of Nodes that had fields to remove. */
    public int run() throws IOException {
        var nodes = new ArrayList<ObjectMeta>();
        try {
            cluster.list(IntentKind.NODE, PAGE_SIZE, node -> nodes.add(node.getMetadata()));
            nodes.removeIf(node -> managers(node).isEmpty());
            nodes.forEach(this::clean);
        } catch (KubernetesClientException failed) {
            throw new IOException(
                    "failed to clean the Nodes: "
                            + KubeApiConnectionConfig.describe(
                                    failed, "use an account that may patch nodes/status"),
                    failed);
        }
        return nodes.size();
    }

    private void clean(ObjectMeta node) {
        var name = new ObjectMetaBuilder().withName(node.getName()).build();
        try {
            managers(node)
                    .forEach(each -> cluster.applyStatus(IntentKind.NODE, each, name, Map.of()));
        } catch (KubernetesClientException failed) {
            if (failed.getCode() != HttpURLConnection.HTTP_NOT_FOUND) {
                throw failed;
            }
        }
    }

    private static List<String> managers(ObjectMeta node) {
        return node.getManagedFields().stream()
                .map(ManagedFieldsEntry::getManager)
                .filter(manager -> manager != null && MANAGERS.contains(manager))
                .toList();
    }
}
