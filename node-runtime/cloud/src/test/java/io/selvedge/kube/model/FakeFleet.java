// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.intent.KubeObjects;
import io.selvedge.kube.model.AgentPod.Phase;
import io.selvedge.kube.model.AgentRollingUpdate.NodeHealth;
import io.selvedge.kube.model.OperatorInputs.AgentPodSettings;
import io.selvedge.kube.model.OperatorInputs.NodeFacts;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.ConnectorPorts;
import io.selvedge.model.FabricDnsSettings;
import io.selvedge.model.Intent;
import io.selvedge.model.NodeRole;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * A model of the API server, the DaemonSet controller, the scheduler and the kubelets around the
 * operator's real planner. The operator keeps no state outside these objects.
 */
final class FakeFleet {
  static final class Host {
    final String name;
    final String component;
    final String site;
    final Map<String, String> labels = new HashMap<>();

    /** The pods, oldest first. Only the first one can be scheduled. */
    final List<ObjectNode> pods = new ArrayList<>();

    boolean isOnline = true;

    /** Whether the agent fails with every release, as during a reboot. */
    boolean isRestarting;

    /** Whether the node hosts the authority, but is not a connector. */
    boolean isSeparateAuthority;

    /** Whether the agent works, but is not a member of the Akka cluster. */
    boolean isOutsideCluster;

    Host(String name, String component, String site) {
      this.name = name;
      this.component = component;
      this.site = site;
    }

    Set<NodeRole> roles() {
      if (isSeparateAuthority) {
        return Set.of(NodeRole.CLOUD);
      }
      return isConnector()
          ? Set.of(
              NodeRole.CONNECTOR,
              component.equals(PodTemplates.CLOUD) ? NodeRole.CLOUD : NodeRole.AGENT)
          : Set.of(NodeRole.EDGE);
    }

    boolean isConnector() {
      return !component.equals(PodTemplates.EDGE);
    }

    /** Returns the image of the scheduled pod, or an empty string. */
    String image() {
      return pods.isEmpty() || AgentPod.of(pods.getFirst()).phase() == Phase.UNPLACED
          ? ""
          : pods.getFirst().at("/spec/containers/0/image").asText();
    }

    boolean isWorking() {
      return isOnline && !pods.isEmpty() && AgentPod.of(pods.getFirst()).phase() == Phase.RUNNING;
    }
  }

  final SortedMap<String, Host> hosts = new TreeMap<>();
  final ObjectNode workloads = JsonNodeFactory.instance.objectNode();

  /** Decides whether the pod of a host crashes. */
  Predicate<Host> crashes = _ -> false;

  /** The node on which the operator runs. */
  String active = "cloud";

  long now;

  private final Map<ManagedResourceKind, Map<String, JsonNode>> objects =
      new EnumMap<>(ManagedResourceKind.class);
  private int uids;

  Host add(String name, String component, String site) {
    var host = new Host(name, component, site);
    hosts.put(name, host);
    return host;
  }

  /** Applies a Helm release, in which all pods have the same image. */
  void release(String image) {
    workloads.put("image", image).put("strongswanImage", "strongswan");
    var template = PodTemplates.agent(PodTemplates.CLOUD, new AgentPodSettings(workloads, 1));
    var terms = template.withObject(PodTemplates.AFFINITY).putArray("nodeSelectorTerms");
    for (var host : authorities()) {
      terms.addObject().putArray("matchFields").addObject().putArray("values").add(host.name);
    }
    var set = ManagedResourceKind.DAEMON_SET.newObject(PodTemplates.CLOUD);
    set.withObject("/spec").set("template", KubernetesObjectDiff.withHash(template, image));
    of(ManagedResourceKind.DAEMON_SET).put(PodTemplates.CLOUD, set);
  }

  List<Host> authorities() {
    return hosts.values().stream()
        .filter(host -> host.component.equals(PodTemplates.CLOUD))
        .toList();
  }

  JsonNode state() {
    return of(ManagedResourceKind.CONFIG_MAP)
        .getOrDefault("operator", JsonNodeFactory.instance.objectNode())
        .path("data");
  }

  /** Returns the writes of one round of a newly started operator. */
  List<KubeWriteRequest> plan() throws IOException {
    return round().writes();
  }

  OperatorReconcilePlan round() throws IOException {
    var nodes = new TreeMap<String, NodeFacts>();
    hosts.forEach((name, host) ->
        nodes.put(
            name,
            new NodeFacts(
                name,
                name,
                host.roles(),
                host.isOnline,
                host.site,
                host.labels,
                new TreeMap<>(),
                List.of(),
                "",
                null)));
    var fabric =
        new Intent.FabricIntent(
            "test",
            new TreeSet<>(),
            new TreeSet<>(),
            new TreeMap<>(),
            new TreeSet<>(),
            null,
            CloudPodNetworkSettings.NONE,
            ConnectorPorts.DEFAULT,
            FabricDnsSettings.DEFAULT,
            false);
    var settings = new AgentPodSettings(workloads.deepCopy(), 1);
    var endpoint = "private";
    var pods = hosts.values().stream().flatMap(host -> host.pods.stream()).map(AgentPod::of);
    return OperatorReconcilePlan.of(
        new OperatorInputs(fabric, "uid", settings, new TreeMap<>(), nodes, List.of()),
        new JoinConfig("00", "entrance", "audience", Map.of(), "id", List.of(), endpoint),
        new LiveKubeObjects(objects, pods.toList()),
        name ->
            !host(name).isWorking()
                ? NodeHealth.UNRESPONSIVE
                : host(name).isOutsideCluster ? NodeHealth.DEGRADED : NodeHealth.HEALTHY,
        active,
        Instant.ofEpochSecond(now));
  }

  void write(KubeWriteRequest write) {
    switch (write) {
      case KubeWriteRequest.Apply(var kind, var object) ->
          of(kind).put(KubeObjects.name(object), object);
      case KubeWriteRequest.CreatePod(var pod) -> create(host(AgentPod.of(pod).node()), pod);
      case KubeWriteRequest.Delete(var kind, var name, _) when kind != ManagedResourceKind.POD ->
          of(kind).remove(name);
      case KubeWriteRequest.Delete(_, _, var uid) ->
          hosts.values().forEach(host -> delete(host, uid));
      case KubeWriteRequest.AnnotateNode _, KubeWriteRequest.PatchNode _ ->
          throw new AssertionError(write);
    }
  }

  /** Deletes a pod, which terminates first if it has been scheduled. */
  void delete(Host host, String uid) {
    for (var pod : List.copyOf(host.pods)) {
      if (AgentPod.of(pod).uid().equals(uid)) {
        if (AgentPod.of(pod).phase() == Phase.UNPLACED) {
          host.pods.remove(pod);
        } else {
          pod.withObject("/metadata").put("deletionTimestamp", "now");
        }
      }
    }
  }

  /** Lets Kubernetes take one step on a host. */
  void advance(Host host) {
    var set = of(ManagedResourceKind.DAEMON_SET).get(host.component);
    if (host.pods.isEmpty()) {
      if (set != null) {
        var pod = create(host, set.at("/spec/template"));
        pod.withArray("/metadata/ownerReferences").addObject().put("kind", "DaemonSet");
        pod.withObject("/spec").put("nodeName", host.name);
      }
      return;
    }
    var pod = host.pods.getFirst();
    if (AgentPod.of(pod).phase() == Phase.UNPLACED) {
      pod.withObject("/spec").put("nodeName", host.name);
    } else if (host.isOnline && KubeObjects.isTerminating(pod)) {
      host.pods.removeFirst();
    } else if (host.isOnline) {
      var status = pod.putObject("status");
      var container = status.putArray("containerStatuses").addObject();
      if (host.isRestarting || crashes.test(host)) {
        container.withObject("/state/terminated").put("exitCode", 1);
      } else {
        container.withObject("/state/running");
        status.putArray("conditions").addObject().put("type", "Ready").put("status", "True");
      }
    }
  }

  Host host(String name) {
    return Objects.requireNonNull(hosts.get(name));
  }

  private ObjectNode create(Host host, JsonNode template) {
    ObjectNode pod = template.deepCopy();
    pod.withObject("/metadata").put("name", "pod" + ++uids).put("uid", "uid" + uids);
    host.pods.add(pod);
    return pod;
  }

  private Map<String, JsonNode> of(ManagedResourceKind kind) {
    return objects.computeIfAbsent(kind, _ -> new TreeMap<>());
  }
}
