// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.actors.audit.FabricStatus;
import io.selvedge.apply.ManifestObjectStatus;
import io.selvedge.apply.ObjectKindNames;
import io.selvedge.cli.support.JsonFieldReader;
import io.selvedge.cli.support.RemoteClusterTable;
import io.selvedge.enrollment.NodeInventoryEntry;
import io.selvedge.json.Json;
import io.selvedge.model.Role;
import io.selvedge.node.diagnostics.RemoteClusterReport;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An object as {@code get} and {@code describe} show it.
 *
 * @param declared the object in the desired state, or null if it is not declared
 * @param live the current state that the authority reports; has no fields if there is none
 */
record ListedObject(
        String kind, String name, @Nullable ManifestObjectStatus declared, JsonFieldReader live) {
    static final JsonFieldReader NONE = new JsonFieldReader(Map.of());

    static ListedObject of(NodeInventoryEntry node) {
        var fields = new LinkedHashMap<String, @Nullable Object>();
        fields.put("state", node.stage().toString());
        fields.put("roles", node.roles().stream().map(Role::toString).toList());
        fields.put("fabricAddress", Objects.toString(node.fabricAddress(), ""));
        fields.put("certificateUntil", Objects.toString(node.certificateUntil(), ""));
        fields.put("recordKey", Objects.toString(node.recordKey(), ""));
        fields.put("ikeKeySha256", node.ikeFingerprint());
        return new ListedObject(
                ObjectKindNames.ENROLLMENT, node.name(), null, new JsonFieldReader(fields));
    }

    /** Returns the name in the form {@code KIND/NAME}, which all commands accept. */
    String reference() {
        return kind.toLowerCase(Locale.ROOT) + "/" + name;
    }

    String status() {
        return declared == null ? "" : declared.acceptance().toString();
    }

    String source() {
        return declared == null
                ? ""
                : declared.file() + (declared.line() == 0 ? "" : ":" + declared.line());
    }

    /** Returns the cells of this object in the table of its kind, by column header. */
    Map<String, String> cells() {
        var cells = new LinkedHashMap<String, String>();
        cells.put("NAME", name);
        var manifest = manifest();
        var spec = child(manifest, "spec");
        switch (kind) {
            case "Node" -> {
                cells.put("HEALTH", child(live, "health").text("state"));
                cells.put("ROLES", live.list("roles"));
                // A node without a site label forms its own site.
                cells.put("SITE", live.text(live.text("site").isEmpty() ? "name" : "site"));
                cells.put("POD CIDRS", live.list("podCidrs"));
                cells.put("COMMUNITIES", live.list("communities"));
                cells.put("FABRIC ADDRESS", live.text("fabricAddress"));
                cells.put("ZONE", live.text("zone"));
                cells.put("LAST SEEN", live.time("lastSeen"));
                cells.put("PROBLEM", live.text("problem"));
            }
            case ObjectKindNames.TUNNEL -> {
                cells.put("STATE", live.text("state"));
                cells.put("SINCE", live.time("since"));
                cells.put(
                        "DETAIL",
                        StatusCommand.detail(
                                Json.fromTree(live.fields(), FabricStatus.Tunnel.class)));
                cells.put("CAUSE", live.text("cause"));
            }
            case ObjectKindNames.ENROLLMENT -> {
                cells.put("STATE", live.text("state"));
                cells.put("ROLES", live.list("roles"));
                cells.put("ADDRESS", live.text("fabricAddress"));
                // The year 9999 marks a certificate that never expires (RFC 5280, section 4.1.2.5).
                cells.put(
                        "CERTIFICATE UNTIL",
                        live.text("certificateUntil").startsWith("9999")
                                ? "no expiry"
                                : live.time("certificateUntil"));
                cells.put("RECORD KEY", "%.8s".formatted(live.text("recordKey")));
                cells.put("IKE KEY", "%.8s".formatted(live.text("ikeKeySha256")));
            }
            case "Community" ->
                    cells.put("MEMBERS", (declared == null ? live : spec).list("members"));
            case "Service" -> {
                cells.put("ADDRESSES", live.list("clusterIps"));
                cells.put("PORTS", live.list("ports"));
                cells.put("PODS", live.text("pods"));
            }
            case ObjectKindNames.SERVICE_IMPORT -> {
                cells.put("TYPE", live.text("type"));
                cells.put("ADDRESSES", live.list("ips"));
                cells.put("PORTS", live.list("ports"));
                cells.put("CLUSTERS", live.list("clusters"));
                cells.put("CONFLICTS", live.list("conflicts"));
            }
            case "Pod" -> {
                var node = live.text("node");
                cells.put("NODE", node.isEmpty() ? spec.text("nodeName") : node);
                cells.put("ADDRESSES", live.list("addresses"));
                cells.put("LABELS", labels(child(child(manifest, "metadata"), "labels")));
            }
            case "NetworkPolicy" -> {
                var selector = child(spec, "podSelector");
                var terms = new ArrayList<>(List.of(labels(child(selector, "matchLabels"))));
                for (var term : selector.objects("matchExpressions")) {
                    terms.add(
                            "%s %s (%s)"
                                    .formatted(
                                            term.text("key"),
                                            term.text("operator"),
                                            term.list("values")));
                }
                terms.remove("");
                cells.put("POD SELECTOR", terms.isEmpty() ? "all pods" : String.join(",", terms));
                var types = spec.list("policyTypes");
                var byDefault = spec.objects("egress").isEmpty() ? "Ingress" : "Ingress,Egress";
                cells.put(
                        "TYPES",
                        types.isEmpty() && !manifest.fields().isEmpty() ? byDefault : types);
            }
            case "Cluster" -> {
                cells.put(
                        "STATE",
                        live.fields().isEmpty()
                                ? ""
                                : RemoteClusterTable.state(
                                        Json.fromTree(live.fields(), RemoteClusterReport.class)));
                cells.put("CIDRS", spec.list("cidrs"));
                cells.put("SINCE", live.time("since"));
                cells.put("PROBLEM", live.text("problem"));
            }
            case "Fabric" -> {
                cells.put("CLUSTER CIDRS", spec.list("clusterCIDRs"));
                cells.put("SERVICE CIDRS", spec.list("serviceCIDRs"));
                cells.put("POD POOLS", column(spec, "podPools", pool -> pool.text("cidr")));
                cells.put("CLOUD CNI", spec.text("cloudCNI"));
                cells.put("CONNECTORS", column(spec, "connectors", each -> each.text("node")));
                cells.put(
                        "PUBLIC ADDRESSES",
                        column(spec, "connectors", each -> each.list("publicAddresses")));
            }
            default -> {}
        }
        cells.put("SOURCE", source());
        cells.put("STATUS", status());
        return cells;
    }

    /** Returns the manifest that is in effect, which has no fields if there is none. */
    JsonFieldReader manifest() {
        var manifest = declared == null ? null : declared.manifest();
        return manifest == null ? NONE : new JsonFieldReader(manifest);
    }

    /** Returns the fields that {@code get.schema.json} describes. */
    Map<String, @Nullable Object> fields() {
        var fields = new LinkedHashMap<String, @Nullable Object>();
        fields.put("kind", kind);
        fields.put("name", name);
        fields.put("file", declared == null ? "" : declared.file());
        fields.put("line", declared == null || declared.line() == 0 ? null : declared.line());
        fields.put("status", declared == null ? "undeclared" : status());
        fields.put("manifest", declared == null ? null : declared.manifest());
        fields.put("live", live.fields().isEmpty() ? null : live.fields());
        return fields;
    }

    static JsonFieldReader child(JsonFieldReader parent, String field) {
        return Objects.requireNonNullElse(parent.object(field), NONE);
    }

    private static String column(
            JsonFieldReader parent, String list, Function<JsonFieldReader, String> cell) {
        return parent.objects(list).stream().map(cell).collect(Collectors.joining(","));
    }

    private static String labels(JsonFieldReader labels) {
        return labels.fields().entrySet().stream()
                .map(label -> label.getKey() + "=" + label.getValue())
                .collect(Collectors.joining(","));
    }
}
