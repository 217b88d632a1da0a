// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.setup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.selvedge.kube.client.ApiAccess;
import io.selvedge.intent.kubernetes.IntentKind;
import java.io.IOException;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** An API server, asked by paths and answering in JSON. Blocks. */
public final class ClusterClient implements AutoCloseable {
    static final ObjectMapper JSON = new ObjectMapper();

    private final ApiAccess access;
    private final KubernetesClient client;

    public ClusterClient(ApiAccess access) throws IOException {
        this.access = access;
        this.client = new KubernetesClientBuilder().withConfig(access.config()).build();
    }

    /** Each says its kind; none where the cluster has no such kind. */
    List<ObjectNode> list(String path) throws IOException {
        var list = send("GET", path, null);
        var items = new ArrayList<ObjectNode>();
        for (var item : list.path("items")) {
            var object = (ObjectNode) item;
            object.set("apiVersion", list.path("apiVersion"));
            object.put("kind", list.path("kind").asText().replaceFirst("List$", ""));
            object.withObject("metadata").remove("managedFields");
            items.add(object);
        }
        return items;
    }

    List<ObjectNode> list(IntentKind kind, String query) throws IOException {
        return list(
                (kind.apiVersion().contains("/") ? "/apis/" : "/api/")
                        + kind.apiVersion()
                        + "/"
                        + kind.plural()
                        + query);
    }

    /**
     * A missing node where there is no such object. A PUT is refused when the object has changed
     * since.
     */
    JsonNode send(String method, String path, @Nullable JsonNode body) throws IOException {
        try {
            return JSON.readTree(client.raw(path, method, body == null ? null : body.toString()));
        } catch (KubernetesClientException failed) {
            if (failed.getCode() == HttpURLConnection.HTTP_NOT_FOUND && !method.equals("POST")) {
                return MissingNode.getInstance();
            }
            var why =
                    "the API server of %s: %s"
                            .formatted(access, ApiAccess.why(failed, "ask as one who may"));
            throw failed.getCode() > 0 ? new IOException(why, failed) : new ConnectException(why);
        }
    }

    /** A file of manifests for each. */
    static void write(Path folder, List<ObjectNode> objects) throws IOException {
        for (var object : objects) {
            Files.writeString(
                    folder.resolve(
                            "%s-%s.json"
                                    .formatted(
                                            object.path("kind").asText().toLowerCase(Locale.ROOT),
                                            name(object))),
                    object.toPrettyString());
        }
    }

    static String name(JsonNode object) {
        return object.at("/metadata/name").asText();
    }

    @Override
    public void close() {
        client.close();
    }
}
