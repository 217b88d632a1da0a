// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.operator;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.ValueWithLocation;
import io.selvedge.intent.kubernetes.KubernetesObjectListener;
import io.selvedge.intent.manifest.NodeManifestParser;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.model.AgentAnnotationTranslator;
import io.selvedge.kube.model.AgentPodKind;
import io.selvedge.kube.model.KubeWriteRequest;
import io.selvedge.kube.model.KubeletAddress;
import io.selvedge.kube.model.OperatorInputs;
import io.selvedge.kube.model.OperatorInputs.NodeFacts;
import io.selvedge.model.Cidr;
import io.selvedge.model.Intent;
import io.selvedge.model.NodeRole;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Problem;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Caches the fields that the operator needs from the Fabric, Node and Cluster objects, which are
 * already watched for the intent. Thread-safe.
 */
public final class OperatorObjectCache implements KubernetesObjectListener {

  private static final String ARGUMENT_PREFIX = AgentAnnotationTranslator.ANNOTATION_PREFIX;
  private static final int ARGUMENTS_MAX = 40;
  private static final int VALUE_MAX = 64;

  private record CachedFabric(String uid, OperatorInputs.@Nullable AgentPodSettings workloads) {}

  private record CachedNode(
      String uid,
      String resourceVersion,
      KubeletAddress address,
      boolean kubeletReachable,
      boolean hasSubnets,
      String metricsAddress,
      AgentPodKind placement,
      SortedMap<String, String> arguments) {}

  private final Map<String, CachedFabric> fabrics = new ConcurrentHashMap<>();
  private final Map<String, CachedNode> nodes = new ConcurrentHashMap<>();

  /** The names of the {@link #nodes} by placement. Most placements never have a problem. */
  private final Map<AgentPodKind, Set<String>> namesByPlacement = new ConcurrentHashMap<>();

  private final Map<String, List<Cidr>> clusters = new ConcurrentHashMap<>();
  private final ClusterSetTokenCache tokens = new ClusterSetTokenCache();
  private final Set<IntentObjectKind> listed = ConcurrentHashMap.newKeySet();
  private final Semaphore poolChanges = new Semaphore(0);
  private volatile Runnable onProblemsChange = () -> {};

  /** Counts the changes of cached objects that can affect {@link #warnings}. */
  private final AtomicLong changes = new AtomicLong();

  private List<Object> warningInputs = List.of();
  private List<Problem> warnings = List.of();

  @Override
  public void onUpdate(
      IntentObjectKind kind,
      GenericKubernetesResource object,
      IntentSourceReadResult.Snapshot declared) {
    tokens.onUpdate(kind, object, declared);
    var metadata = object.getMetadata();
    if (kind == IntentObjectKind.FABRIC && metadata.getDeletionTimestamp() != null) {
      onDelete(kind, metadata.getName()); // Treat a terminating Fabric as deleted. Otherwise the
      // operator would recreate the objects that it owns, and
      // the deletion would never finish.
      return;
    }
    switch (kind) {
      case FABRIC -> {
        var fabric = new CachedFabric(metadata.getUid(), workloads(object));
        // The last valid workloads remain, so that invalid nodeSettings reach no node.
        boolean isInvalid = declared.declarations().isEmpty() && !declared.rejections().isEmpty();
        if (!isInvalid && !fabric.equals(fabrics.put(metadata.getName(), fabric))) {
          notifyChange();
        }
      }
      case NODE -> {
        var node = node(object);
        var before = nodes.put(metadata.getName(), node);
        namesByPlacement
            .computeIfAbsent(node.placement(), _ -> ConcurrentHashMap.newKeySet())
            .add(metadata.getName());
        if (before != null && before.placement() != node.placement()) {
          namesByPlacement
              .getOrDefault(before.placement(), new HashSet<>())
              .remove(metadata.getName());
          onProblemsChange.run();
        }
        if (before == null
            || !before.address().equals(node.address())
            || !before.arguments().equals(node.arguments())) {
          notifyChange();
        }
      }
      case CLUSTER ->
          declared
              .declarations()
              .forEach(each -> {
                if (each instanceof DeclaredManifestObject.OfMemberCluster cluster) {
                  // Only the join determines the prefixes that are translated.
                  clusters.put(
                      cluster.name(),
                      cluster.translateCidrs()
                          ? List.of()
                          : cluster.cidrs().stream().map(ValueWithLocation::value).toList());
                }
              });
      case POOL -> poolChanges.release();
      default -> {}
    }
  }

  @Override
  public void onDelete(IntentObjectKind kind, String name) {
    tokens.onDelete(kind, name);
    names(kind).forEach(known -> known.remove(name));
    if (kind == IntentObjectKind.NODE) {
      notifyChange();
    }
    if (kind == IntentObjectKind.POOL) {
      poolChanges.release();
    }
  }

  @Override
  public void onList(IntentObjectKind kind, Set<String> names) {
    tokens.onList(kind, names);
    names(kind).forEach(known -> known.retainAll(names));
    listed.add(kind);
    notifyChange();
  }

  private void notifyChange() {
    changes.incrementAndGet();
    onProblemsChange.run();
  }

  @Override
  public synchronized List<Problem> warnings(Intent intent) {
    var servers = intent.fabric().cloud().apiServers().keySet();
    var inputs = List.of(changes.get(), servers, intent.nodeLabels());
    if (!inputs.equals(warningInputs)) {
      warningInputs = inputs;
      var all = nodes.values().stream().map(CachedNode::address).toList();
      warnings = KubeletAddress.warnings(all, servers, name -> isChecked(name, intent));
    }
    return warnings;
  }

  /** Returns whether no {@code disabled-checks} of a node lists the check of its address. */
  private boolean isChecked(String name, Intent intent) {
    var node = nodes.get(name);
    var fabric = fabrics.get(intent.fabric().cluster());
    var settings =
        fabric == null || fabric.workloads() == null
            ? ""
            : fabric.workloads().nodeSettings(intent.labels(name));
    return node != null && !(settings + node.arguments()).contains(KubeletAddress.CHECK);
  }

  @Override
  public Map<String, Problem> nodeProblems(Intent intent, Set<String> joined) {
    var problems = new TreeMap<String, Problem>();
    var fabric = fabrics.get(intent.fabric().cluster());
    var workloads = fabric == null ? null : fabric.workloads();
    if (workloads != null) {
      namesByPlacement.forEach((placement, names) -> {
        if (placement.mayHaveProblem(intent.fabric(), workloads)) {
          for (var name : names) {
            var problem =
                placement.problem(name, intent.fabric(), workloads, joined.contains(name));
            if (problem != null && intent.nodes().containsKey(name)) {
              problems.put(name, problem.aboutNode(name));
            }
          }
        }
      });
    }
    return problems;
  }

  @Override
  public boolean deploysAgents() {
    return fabrics.values().stream().anyMatch(fabric -> fabric.workloads() != null);
  }

  @Override
  public void onNodeProblemsChange(Runnable callback) {
    onProblemsChange = callback;
  }

  public ClusterSetTokenCache tokens() {
    return tokens;
  }

  /** Returns a semaphore that is released whenever an IPPool changes. */
  Semaphore poolChanges() {
    return poolChanges;
  }

  /**
   * Returns the operator's inputs. Returns null if Nodes and Clusters have not been listed yet, if
   * the Fabric does not exist, or if the Fabric has neither workloads nor pod pools.
   */
  @Nullable OperatorInputs facts(
      Intent intent,
      Supplier<Map<String, NodeGrant>> granted,
      Map<String, SortedSet<Cidr>> admitted) {
    var fabric = fabrics.get(intent.fabric().cluster());
    if (fabric == null
        || !listed.containsAll(Set.of(IntentObjectKind.NODE, IntentObjectKind.CLUSTER))
        || (fabric.workloads() == null && intent.fabric().podPools().isEmpty())) {
      return null;
    }
    var grants = granted.get();
    var problems = nodeProblems(intent, grants.keySet());
    var facts = new TreeMap<String, NodeFacts>();
    var patches = new ArrayList<KubeWriteRequest>();
    nodes.forEach((name, seen) -> {
      var desired = intent.nodes().get(name);
      var grant = grants.get(name);
      if (desired != null) {
        boolean edge = desired.roles().contains(NodeRole.EDGE);
        var allocatedCidrs =
            grant != null && edge && desired.podCidrs().isEmpty() && !seen.hasSubnets()
                ? cidrsInPools(grant, intent)
                : List.<Cidr>of();
        if (edge && grant != null) {
          seen.address()
              .nextWrite(seen.resourceVersion(), grant.podCidrs())
              .ifPresent(patches::add);
        }
        var metrics = metricsAddress(fabric.workloads(), grant);
        facts.put(
            name,
            new NodeFacts(
                name,
                seen.uid(),
                desired.roles(),
                seen.kubeletReachable(),
                desired.site(),
                intent.labels(name),
                seen.arguments(),
                allocatedCidrs,
                Objects.toString(problems.get(name), ""),
                metrics.equals(seen.metricsAddress()) ? null : metrics));
      }
    });
    // A member has no Cluster objects, and a Cluster on the host may be empty.
    var remote = new TreeMap<>(clusters);
    var services = intent.fabric().serviceCidrs();
    remote.replaceAll(
        (_, cidrs) -> cidrs.stream().filter(cidr -> !cidr.overlapsAny(services)).toList());
    admitted.forEach((name, cidrs) -> remote.put(name, List.copyOf(cidrs)));
    return new OperatorInputs(
        intent.fabric(), fabric.uid(), fabric.workloads(), remote, facts, patches);
  }

  /**
   * Returns the host part of the URL at which cloud pods read a node's metrics, or an empty string
   * if they cannot read them.
   */
  private static String metricsAddress(
      OperatorInputs.@Nullable AgentPodSettings workloads, @Nullable NodeGrant grant) {
    var gateway = grant == null || grant.access().denied() ? null : grant.podGateway();
    if (workloads == null || !workloads.servesMetrics() || gateway == null) {
      return "";
    }
    return gateway.isV6() ? "[" + gateway + "]" : gateway.toString();
  }

  /**
   * Returns the pod CIDRs in a node's grant that are within one of the Fabric's current pod pools.
   * Other CIDRs are omitted, because the pools may have changed since the grant was issued.
   */
  private static List<Cidr> cidrsInPools(NodeGrant grant, Intent intent) {
    return grant.podCidrs().stream()
        .filter(cidr ->
            intent.fabric().podPools().stream().anyMatch(pool -> pool.cidr().contains(cidr)))
        .toList();
  }

  /** Returns all modifiable sets that contain the names of objects of a kind. */
  private Stream<Set<String>> names(IntentObjectKind kind) {
    return switch (kind) {
      case FABRIC -> Stream.of(fabrics.keySet());
      case NODE -> Stream.concat(Stream.of(nodes.keySet()), namesByPlacement.values().stream());
      case CLUSTER -> Stream.of(clusters.keySet());
      default -> Stream.empty();
    };
  }

  private static OperatorInputs.@Nullable AgentPodSettings workloads(
      GenericKubernetesResource fabric) {
    return fabric.get("spec", "workloads") instanceof Map<?, ?> spec
            && spec.get("image") instanceof String
        ? new OperatorInputs.AgentPodSettings(
            KubeApiClient.JSON.valueToTree(spec),
            Objects.requireNonNullElse(fabric.getMetadata().getGeneration(), 0L))
        : null;
  }

  /**
   * Extracts the fields of a Node that the operator needs. The kubelet is considered reachable if
   * the Ready condition is True or False. False is included because a working kubelet reports it
   * while the node has no pod network.
   */
  private static CachedNode node(GenericKubernetesResource node) {
    boolean kubeletReachable =
        node.get("status", "conditions") instanceof List<?> conditions
            && conditions.stream()
                .anyMatch(each ->
                    each instanceof Map<?, ?> condition
                        && "Ready".equals(condition.get("type"))
                        && !"Unknown".equals(condition.get("status")));
    var annotations =
        Objects.requireNonNullElse(node.getMetadata().getAnnotations(), Map.<String, String>of());
    var arguments = new TreeMap<String, String>();
    annotations.forEach((key, value) -> {
      if (key.startsWith(ARGUMENT_PREFIX) && arguments.size() < ARGUMENTS_MAX) {
        arguments.put(
            key.substring(ARGUMENT_PREFIX.length()), value.length() > VALUE_MAX ? "" : value);
      }
    });
    var labels =
        Objects.requireNonNullElse(node.getMetadata().getLabels(), Map.<String, String>of());
    Object kubeletVersion = node.get("status", "nodeInfo", "kubeletVersion");
    return new CachedNode(
        node.getMetadata().getUid(),
        node.getMetadata().getResourceVersion(),
        KubeletAddress.of(KubeApiClient.JSON.valueToTree(node)),
        kubeletReachable,
        annotations.containsKey(NodeManifestParser.SUBNETS),
        annotations.getOrDefault(NodeFacts.METRICS_ADDRESS, ""),
        AgentPodKind.of(labels, String.valueOf(kubeletVersion)),
        arguments);
  }
}
