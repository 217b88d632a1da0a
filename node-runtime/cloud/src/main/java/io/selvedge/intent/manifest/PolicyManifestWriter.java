// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import static io.selvedge.intent.manifest.ManifestWriter.fields;

import io.selvedge.intent.DeclaredObject.OfPolicy;
import io.selvedge.model.Cidr;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.NetworkPolicy.Peer;
import io.selvedge.model.NetworkPolicy.Port;
import io.selvedge.model.NetworkPolicy.Rule;
import io.selvedge.model.PodSelector;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** Converts a policy into a manifest from which {@link PolicyManifestParser} reads it again. */
final class PolicyManifestWriter {
    private PolicyManifestWriter() {}

    static Map<String, Object> write(OfPolicy declared) {
        var policy = declared.policy();
        var metadata = fields("namespace", policy.namespace(), "name", policy.name());
        if (declared.isSubstitute()) {
            metadata.put("annotations", Map.of(PolicyManifestParser.SUBSTITUTE, "true"));
        }
        boolean isNamespaced = declared.kind().isNamespaced();
        var spec =
                isNamespaced
                        ? fields(
                                "podSelector",
                                LabelManifest.write(policy.subject().pods()),
                                "policyTypes",
                                policy.rules().keySet().stream()
                                        .map(PolicyManifestParser.DIRECTIONS::get)
                                        .toList())
                        : fields(
                                "tier",
                                Objects.requireNonNull(
                                        PolicyManifestParser.TIERS.get(policy.tier())),
                                "priority",
                                policy.priority(),
                                "subject",
                                clusterSelector(policy.subject()));
        policy.rules()
                .forEach((direction, rules) -> {
                    var peers = PolicyManifestParser.peersField(direction);
                    var items =
                            rules.stream()
                                    .map(rule ->
                                            isNamespaced
                                                    ? rule(rule, peers, policy.namespace())
                                                    : clusterRule(rule, peers));
                    spec.putAll(fields(PolicyManifestParser.rulesField(direction), items.toList()));
                });
        return ManifestWriter.object(
                declared.kind().apiVersion(), declared.kind().kindName(), metadata, spec);
    }

    private static Map<String, Object> rule(Rule rule, String peersField, String namespace) {
        return fields(
                peersField,
                rule.peers().stream().map(peer -> peer(peer, namespace)).toList(),
                "ports",
                rule.ports().stream().map(PolicyManifestWriter::port).toList());
    }

    private static Map<String, Object> peer(Peer peer, String namespace) {
        return switch (peer) {
            case Peer.Pods(var selector) ->
                    selector.equals(PodSelector.inNamespace(namespace, selector.pods()))
                            ? fields("podSelector", LabelManifest.write(selector.pods()))
                            : selectors(selector);
            case Peer.Network(var cidr, var except) ->
                    fields(
                            "ipBlock",
                            fields(
                                    "cidr", cidr.toString(),
                                    "except", except.stream().map(Cidr::toString).toList()));
            case Peer.Unsupported(var field) -> fields(field, Map.of());
        };
    }

    private static Map<String, Object> port(Port port) {
        return switch (port) {
            case Port.Named(var protocol, var name) ->
                    fields("protocol", String.valueOf(protocol), "port", name);
            case Port.Range(var protocol, int first, int last) -> {
                var fields = fields("protocol", protocol.name());
                if (first > 0) {
                    fields.put("port", first);
                    if (last > first) {
                        fields.put("endPort", last);
                    }
                }
                yield fields;
            }
        };
    }

    private static Map<String, Object> selectors(PodSelector selector) {
        return fields(
                "namespaceSelector", LabelManifest.write(selector.namespaces()),
                "podSelector", LabelManifest.write(selector.pods()));
    }

    private static Map<String, Object> clusterSelector(PodSelector selector) {
        return selector.pods().equals(LabelSelector.ALL)
                ? fields("namespaces", LabelManifest.write(selector.namespaces()))
                : fields("pods", selectors(selector));
    }

    private static Map<String, Object> clusterRule(Rule rule, String peersField) {
        return fields(
                "name",
                rule.name(),
                "action",
                Objects.requireNonNull(PolicyManifestParser.ACTIONS.get(rule.action())),
                peersField,
                rule.peers().stream().map(PolicyManifestWriter::clusterPeer).toList(),
                "protocols",
                rule.ports().stream().map(PolicyManifestWriter::clusterPort).toList());
    }

    private static Map<String, Object> clusterPeer(Peer peer) {
        return switch (peer) {
            case Peer.Pods(var selector) -> clusterSelector(selector);
            case Peer.Network(var cidr, _) -> fields("networks", List.of(cidr.toString()));
            case Peer.Unsupported(var field) -> fields(field, Map.of());
        };
    }

    private static Map<String, Object> clusterPort(Port port) {
        return switch (port) {
            case Port.Named(_, var name) -> fields("destinationNamedPort", name);
            case Port.Range(var protocol, int first, int last) -> {
                var ports =
                        first == last
                                ? fields("number", first)
                                : fields("range", fields("start", first, "end", last));
                yield fields(
                        protocol.name().toLowerCase(Locale.ROOT),
                        first == 0 ? Map.of() : fields("destinationPort", ports));
            }
        };
    }
}
