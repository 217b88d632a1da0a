// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import io.selvedge.intent.DeclaredManifestObject.OfFabric;
import io.selvedge.intent.DeclaredManifestObject.OfNamespace;
import io.selvedge.intent.DeclaredManifestObject.OfPod;
import io.selvedge.intent.DeclaredManifestObject.OfPolicy;
import io.selvedge.model.Intent;
import io.selvedge.model.MemoizingCache;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PolicyIntent;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Assembles the policies, namespaces and pods into a {@link PolicyIntent}. These objects cannot
 * conflict with the rest of the fabric, so they are assembled separately.
 */
final class PolicyAssembler {
  private final EffectiveManifestObjects objects;
  private final Cache cache;

  /** Caches the policies and the pods of each node, so that a pod change skips other nodes. */
  static final class Cache {
    private final MemoizingCache<List<OfPolicy>, SizeLimitedPolicies> policies =
        new MemoizingCache<>();
    private final MemoizingCache<List<Object>, SizeCheckedPods> pods = new MemoizingCache<>();
  }

  /** The pods of one node by their ID, and those of them whose labels are too large. */
  private record SizeCheckedPods(SortedMap<String, PodIdentity> byId, List<OfPod> oversized) {
    static SizeCheckedPods of(List<OfPod> pods, SizeLimitedPolicies limited) {
      var byId = new TreeMap<String, PodIdentity>();
      var oversized = new ArrayList<OfPod>();
      for (var declared : pods) {
        var pod = limited.withinLimit(declared.pod());
        byId.put(pod.id(), pod);
        if (pod.isOversized()) {
          oversized.add(declared);
        }
      }
      return new SizeCheckedPods(Collections.unmodifiableSortedMap(byId), oversized);
    }
  }

  private PolicyAssembler(EffectiveManifestObjects objects, Cache cache) {
    this.objects = objects;
    this.cache = cache;
  }

  /**
   * Adds the network policies to the result of assembling all other objects.
   *
   * @param read all declared objects
   * @param last all last valid objects
   */
  static IntentLoadResult addTo(
      IntentLoadResult others,
      IntentSourceReadResult.Snapshot read,
      LastGoodManifestObjects last,
      Cache cache) {
    var objects = new EffectiveManifestObjects(read.part(true), last.part(true));
    var errors = new TreeSet<>(others.errors());
    if (!(others instanceof IntentLoadResult.Loaded(var intent, _, var good))) {
      errors.addAll(objects.errors());
      return new IntentLoadResult.Rejected(List.copyOf(errors));
    }
    var fabric = Objects.requireNonNull(good.objects().get(EffectiveManifestObjects.FABRIC));
    boolean isKubernetes = fabric instanceof OfFabric declared && declared.fromKubernetes();
    if (!isKubernetes && lacksFabric(read, fabric.location().file())) {
      retainDeleted(objects, last, fabric.location().file());
    }
    objects.substituteInvalidPolicies(read);
    var assembler = new PolicyAssembler(objects, cache);
    var policies =
        fabric instanceof OfFabric settings && settings.enforcesPolicies()
            ? assembler.enabled(read, intent, isKubernetes)
            : assembler.disabled();
    errors.addAll(objects.errors());
    return new IntentLoadResult.Loaded(
        intent.withPolicies(policies), List.copyOf(errors), objects.toLastGood(good));
  }

  private static boolean lacksFabric(IntentSourceReadResult.Snapshot read, String file) {
    return read.declarations().stream().noneMatch(OfFabric.class::isInstance)
        && read.rejections().stream()
            .noneMatch(each ->
                each.key().equals(EffectiveManifestObjects.FABRIC)
                    || (each.key().isEmpty() && each.error().file().equals(file)));
  }

  /** Undoes all deletions, because a directory without a Fabric may have been emptied. */
  private static void retainDeleted(
      EffectiveManifestObjects objects, LastGoodManifestObjects last, String file) {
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
          policy
              .location()
              .warning(
                  "the policy is not enforced by Selvedge, because the Fabric"
                      + " sets spec.networkPolicy.enabled to false",
                  "set the field to true, or delete the policy"));
    }
    return PolicyIntent.DISABLED;
  }

  private PolicyIntent enabled(
      IntentSourceReadResult.Snapshot read, Intent intent, boolean isKubernetes) {
    var declaredPolicies = objects.inKeyOrder(OfPolicy.class);
    var limited =
        cache.policies.get("", declaredPolicies, () -> new SizeLimitedPolicies(declaredPolicies));
    limited.warnings().forEach(objects::report);
    var policies = limited.byId();
    var namespaces = new TreeMap<String, SortedMap<String, String>>();
    for (var namespace : objects.inKeyOrder(OfNamespace.class)) {
      var labels = namespace.labels();
      if (!PolicySizeLimit.fits(labels, List.of())) {
        labels = limited.selected(labels);
      }
      if (PolicySizeLimit.fits(labels, List.of())
          && !namespace.labels().containsKey(PodIdentity.OVERSIZED_LABEL)) {
        namespaces.put(namespace.name(), labels);
      } else {
        reportTooLarge(namespace);
      }
    }
    var declaredByNode = new HashMap<String, List<OfPod>>();
    var pods = objects.inKeyOrder(OfPod.class);
    for (var declared : pods) {
      var node = declared.node();
      if (!isKubernetes
          && !intent.nodes().containsKey(node)
          && (node.isEmpty() || declared.pod().addresses().isEmpty())) {
        objects.report(
            declared
                .location()
                .warning(
                    "the Pod has no effect, because it is not running in the pod"
                        + " network of a declared Node",
                    "set spec.nodeName to the name of a Node, or remove the Pod"));
      }
      if (!node.isEmpty()) {
        declaredByNode.computeIfAbsent(node, _ -> new ArrayList<>()).add(declared);
      }
    }
    var podsByNode = new TreeMap<String, SortedMap<String, PodIdentity>>();
    declaredByNode.forEach((node, own) -> {
      var result =
          cache.pods.get(node, List.of(limited, own), () -> SizeCheckedPods.of(own, limited));
      podsByNode.put(node, result.byId());
      result.oversized().forEach(this::reportTooLarge);
    });
    cache.pods.retain(podsByNode.keySet());
    boolean wasNeverListed =
        (read.isDenied(IntentObjectKind.POD) && pods.isEmpty())
            || (read.isDenied(IntentObjectKind.NAMESPACE) && namespaces.isEmpty())
            || (read.isDenied(IntentObjectKind.POLICY) && policies.isEmpty());
    return wasNeverListed
        ? PolicyIntent.UNKNOWN
        : new PolicyIntent(true, isKubernetes, policies, namespaces, podsByNode, false);
  }

  private void reportTooLarge(DeclaredManifestObject declared) {
    objects.report(
        declared
            .location()
            .warning(
                "the labels and named ports are too large, so network policies"
                    + " treat them as unknown",
                "reduce them to less than %d bytes".formatted(PolicySizeLimit.MAX_LABEL_BYTES)));
  }
}
