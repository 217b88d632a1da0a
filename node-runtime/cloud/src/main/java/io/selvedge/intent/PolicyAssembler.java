// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredObject.OfFabric;
import io.selvedge.intent.DeclaredObject.OfNamespace;
import io.selvedge.intent.DeclaredObject.OfPod;
import io.selvedge.intent.DeclaredObject.OfPolicy;
import io.selvedge.model.Intent;
import io.selvedge.model.LabelSelector;
import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NetworkPolicy.Direction;
import io.selvedge.model.NetworkPolicy.Peer;
import io.selvedge.model.NetworkPolicy.Port;
import io.selvedge.model.NetworkPolicy.Rule;
import io.selvedge.model.NetworkPolicy.Tier;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PodSelector;
import io.selvedge.model.PolicyIntent;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Assembles the policies, namespaces and pods into a {@link PolicyIntent}. These objects cannot
 * conflict with the rest of the fabric, so they are assembled separately.
 */
final class PolicyAssembler {
    /** The name of the policy that replaces the policies above the size limit of a namespace. */
    private static final String OVER_LIMIT = "selvedge-size-limit-exceeded";

    private final EffectiveManifestObjects objects;
    private final SortedMap<String, NetworkPolicy> policies = new TreeMap<>();
    private final Set<String> selectedKeys = new HashSet<>();
    private final Set<String> selectedPorts = new HashSet<>();

    private PolicyAssembler(EffectiveManifestObjects objects) {
        this.objects = objects;
    }

    /**
     * Adds the network policies to the result of assembling all other objects.
     *
     * @param read all declared objects
     * @param last all last valid objects
     */
    static IntentResult addTo(
            IntentResult others, DeclaredObjects.Snapshot read, LastGoodObjects last) {
        var objects = new EffectiveManifestObjects(read.part(true), last.part(true));
        var errors = new TreeSet<>(others.errors());
        if (!(others instanceof IntentResult.Loaded(var intent, _, var good))) {
            errors.addAll(objects.errors());
            return new IntentResult.Rejected(List.copyOf(errors));
        }
        var fabric = Objects.requireNonNull(good.objects().get(EffectiveManifestObjects.FABRIC));
        var before = last.objects().get(EffectiveManifestObjects.FABRIC);
        // A declaration that was loaded from disk has the location of its stored copy.
        boolean isKubernetes =
                (before != null && before.declaration().equals(fabric.declaration())
                                ? before
                                : fabric)
                        .file()
                        .contains("/");
        if (!isKubernetes && lacksFabric(read, fabric.file())) {
            retainDeleted(objects, last, fabric.file());
        }
        objects.substituteInvalidPolicies(read);
        var assembler = new PolicyAssembler(objects);
        var policies =
                fabric.declaration() instanceof OfFabric settings && settings.enforcesPolicies()
                        ? assembler.enabled(read, intent, isKubernetes)
                        : assembler.disabled();
        errors.addAll(objects.errors());
        var all = new TreeMap<>(good.objects());
        all.putAll(objects.toLastGood().objects());
        return new IntentResult.Loaded(
                intent.withPolicies(policies),
                List.copyOf(errors),
                new LastGoodObjects(all, good.hosts()));
    }

    private static boolean lacksFabric(DeclaredObjects.Snapshot read, String file) {
        return read.declarations().stream().noneMatch(OfFabric.class::isInstance)
                && read.rejections().stream()
                        .noneMatch(each ->
                                each.key().equals(EffectiveManifestObjects.FABRIC)
                                        || (each.key().isEmpty()
                                                && each.error().file().equals(file)));
    }

    /** Undoes all deletions, because a directory without a Fabric may have been emptied. */
    private static void retainDeleted(
            EffectiveManifestObjects objects, LastGoodObjects last, String file) {
        var error =
                new SourceLocation(file, 0, 0, "")
                        .error(
                                "the Fabric is missing, so the deleted network policies, Namespaces"
                                        + " and Pods remain in effect",
                                "restore the Fabric to apply their deletion");
        last.part(true).objects().keySet().forEach(key -> objects.restoreDeleted(key, error));
    }

    private PolicyIntent disabled() {
        for (var policy : objects.inKeyOrder(OfPolicy.class)) {
            objects.report(
                    policy.location()
                            .warning(
                                    "the policy is not enforced by Selvedge, because the Fabric"
                                            + " sets spec.networkPolicy.enabled to false",
                                    "set the field to true, or delete the policy"));
        }
        return PolicyIntent.DISABLED;
    }

    private PolicyIntent enabled(
            DeclaredObjects.Snapshot read, Intent intent, boolean isKubernetes) {
        objects.inKeyOrder(OfPolicy.class).stream()
                .collect(Collectors.groupingBy(declared -> declared.policy().namespace()))
                .forEach(this::addNamespace);
        var namespaces = new TreeMap<String, SortedMap<String, String>>();
        for (var namespace : objects.inKeyOrder(OfNamespace.class)) {
            var labels = namespace.labels();
            if (!PolicySizeLimit.fits(labels, List.of())) {
                labels = selected(labels);
            }
            if (PolicySizeLimit.fits(labels, List.of())
                    && !namespace.labels().containsKey(PodIdentity.OVERSIZED_LABEL)) {
                namespaces.put(namespace.name(), labels);
            } else {
                reportTooLarge(namespace);
            }
        }
        var podsByNode = new TreeMap<String, SortedMap<String, PodIdentity>>();
        var pods = objects.inKeyOrder(OfPod.class);
        for (var declared : pods) {
            var node = declared.node();
            if (!isKubernetes
                    && !intent.nodes().containsKey(node)
                    && (node.isEmpty() || declared.pod().addresses().isEmpty())) {
                objects.report(
                        declared.location()
                                .warning(
                                        "the Pod has no effect, because it is not running in the pod"
                                                + " network of a declared Node",
                                        "set spec.nodeName to the name of a Node, or remove the Pod"));
            }
            if (!node.isEmpty()) {
                var pod = withinLimit(declared);
                podsByNode.computeIfAbsent(node, _ -> new TreeMap<>()).put(pod.id(), pod);
            }
        }
        podsByNode.replaceAll((_, own) -> Collections.unmodifiableSortedMap(own));
        boolean wasNeverListed =
                (read.isDenied(IntentKind.POD) && pods.isEmpty())
                        || (read.isDenied(IntentKind.NAMESPACE) && namespaces.isEmpty())
                        || (read.isDenied(IntentKind.POLICY) && policies.isEmpty());
        return wasNeverListed
                ? PolicyIntent.UNKNOWN
                : new PolicyIntent(true, isKubernetes, policies, namespaces, podsByNode);
    }

    /**
     * Adds the policies of one namespace up to its size limit, the smallest first. Every node
     * stores every policy, so one namespace could otherwise exhaust the memory of all nodes. The
     * policies above the limit are replaced by one policy that isolates the whole namespace.
     */
    private void addNamespace(String namespace, List<OfPolicy> declared) {
        record Sized(OfPolicy declared, int bytes) {}
        var ordered =
                declared.stream()
                        .map(each -> new Sized(each, PolicySizeLimit.size(each.policy())))
                        .sorted(
                                Comparator.comparingInt(Sized::bytes)
                                        .thenComparing(each -> each.declared().policy().name()))
                        .toList();
        var isolated = new TreeMap<Direction, List<Rule>>();
        long total = 0;
        for (var each : ordered) {
            var policy = each.declared().policy();
            total += each.bytes();
            if (namespace.isEmpty() || total <= PolicySizeLimit.MAX_NAMESPACE_BYTES) {
                add(policy);
                continue;
            }
            policy.rules().keySet().forEach(direction -> isolated.put(direction, List.of()));
            objects.report(
                    each.declared()
                            .location()
                            .warning(
                                    ("the policies of namespace %s need more than %d bytes on each"
                                                    + " node, so this policy allows nothing and"
                                                    + " isolates all pods of the namespace")
                                            .formatted(
                                                    namespace, PolicySizeLimit.MAX_NAMESPACE_BYTES),
                                    "delete or shorten policies of this namespace"));
        }
        if (!isolated.isEmpty()) {
            var allPods = PodSelector.inNamespace(namespace, LabelSelector.ALL);
            add(new NetworkPolicy(Tier.NAMESPACE, namespace, OVER_LIMIT, 0, allPods, isolated));
        }
    }

    private void add(NetworkPolicy policy) {
        policies.put(policy.id(), policy);
        addKeys(policy.subject());
        for (var rule : policy.rules().values().stream().flatMap(List::stream).toList()) {
            for (var peer : rule.peers()) {
                if (peer instanceof Peer.Pods(var selector)) {
                    addKeys(selector);
                }
            }
            for (var port : rule.ports()) {
                if (port instanceof Port.Named(_, var name)) {
                    selectedPorts.add(name);
                }
            }
        }
    }

    private void addKeys(PodSelector selector) {
        PolicySizeLimit.requirements(selector).forEach(each -> selectedKeys.add(each.key()));
    }

    private SortedMap<String, String> selected(SortedMap<String, String> labels) {
        var selected = new TreeMap<>(labels);
        selected.keySet().retainAll(selectedKeys);
        return Collections.unmodifiableSortedMap(selected);
    }

    /**
     * Returns the pod, with only the labels and ports that a policy refers to if it is too large.
     * If these are still too large, the nodes receive the pod with unknown labels. An omitted cloud
     * pod would not be a pod for the nodes, and would therefore escape every Deny rule.
     */
    private PodIdentity withinLimit(OfPod declared) {
        var pod = declared.pod();
        if (!PolicySizeLimit.fits(pod.labels(), pod.ports())) {
            var labels = selected(pod.labels());
            var ports =
                    pod.ports().stream()
                            .filter(port -> selectedPorts.contains(port.name()))
                            .toList();
            pod =
                    PolicySizeLimit.fits(labels, ports) && !pod.isOversized()
                            ? new PodIdentity(
                                    pod.namespace(),
                                    pod.name(),
                                    pod.uid(),
                                    labels,
                                    ports,
                                    pod.addresses())
                            : pod.asOversized();
        }
        if (pod.isOversized()) {
            reportTooLarge(declared);
        }
        return pod;
    }

    private void reportTooLarge(DeclaredObject declared) {
        objects.report(
                declared.location()
                        .warning(
                                "the labels and named ports are too large, so network policies"
                                        + " treat them as unknown",
                                "reduce them to less than %d bytes"
                                        .formatted(PolicySizeLimit.MAX_LABEL_BYTES)));
    }
}
