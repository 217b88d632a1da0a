// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.authority.clusterset.CidrTranslationPools;
import io.selvedge.authority.files.ClusterSetStore;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.intent.manifest.ManifestException;
import io.selvedge.intent.manifest.UnvalidatedManifestObject;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeSet;

/**
 * A running lab with several clusters: a host and its members. Each cluster is an ordinary {@link
 * Lab} named {@code LAB-CLUSTER}, with its own root key, authority and manifests. The clusters
 * share only the network, in which each node and site is named {@code CLUSTER-NAME}. Not
 * thread-safe.
 */
public final class MultiClusterLab {
  /**
   * The length of the part of the default translation pool that a lab uses. The rest of the pool
   * may contain addresses that nodes contact without a tunnel, such as the computer's DNS server.
   */
  private static final int ASSIGNED_POOL_LENGTH = 13;

  private final LabPaths paths;
  private final SequencedMap<String, Lab> clusters = new LinkedHashMap<>();

  private MultiClusterLab(LabPaths paths) {
    this.paths = paths;
    paths.clusters().forEach(cluster -> clusters.put(cluster.cluster(), Lab.open(cluster)));
  }

  static MultiClusterLab open(LabPaths paths) {
    return new MultiClusterLab(paths);
  }

  public Lab host() {
    return clusters.firstEntry().getValue();
  }

  /** Returns the names of all clusters except the host, whether or not they have joined. */
  public List<String> members() {
    return clusters.keySet().stream().skip(1).toList();
  }

  public Lab cluster(String name) {
    var cluster = clusters.get(name);
    if (cluster == null) {
      throw new LabException(
          ExitCode.NOT_FOUND,
          "cluster '%s' not found; available clusters: %s".formatted(name, clusters.keySet()));
    }
    return cluster;
  }

  /** Returns the sites and nodes of all clusters as one network, without the pods. */
  LabTopology topology() {
    var sites = new ArrayList<LabTopology.Site>();
    var nodes = new ArrayList<LabTopology.Node>();
    for (var cluster : clusters.values()) {
      var names = cluster.paths();
      for (var site : cluster.topology().sites()) {
        sites.add(new LabTopology.Site(names.qualify(site.name()), site.natType(), site.subnet()));
      }
      for (var node : cluster.topology().nodes()) {
        nodes.add(
            new LabTopology.Node(
                names.qualify(node.name()), names.qualify(node.site()), node.address()));
      }
    }
    return new LabTopology(sites, nodes, List.of());
  }

  /**
   * Returns the counters for the CIDRs of all clusters, for the control addresses, and for the
   * first translated IPv4 prefixes unless a site uses them.
   */
  public ClearTextCounters counters() {
    var cidrs = new TreeSet<>(List.of(ClusterSetAdmission.CONTROL_RANGE));
    clusters.values().forEach(cluster -> cidrs.addAll(cluster.fabric().protectedCidrs()));
    var topology = topology();
    var assigned = CidrTranslationPools.DEFAULT.getFirst().block(ASSIGNED_POOL_LENGTH, 0);
    if (topology.sites().stream().noneMatch(site -> site.subnet().overlaps(assigned))) {
      cidrs.add(assigned);
    }
    return new ClearTextCounters(paths, topology, Cidr.merged(cidrs));
  }

  /**
   * Returns the address at which one cluster reaches a pod of another. It is the pod's own address
   * unless one of the two has joined with translated CIDRs.
   */
  public String podAddress(String from, String to, String pod) {
    var address = IpAddress.parse(cluster(to).podAddress(pod));
    return translation(from).toLocal(translation(to).toExposed(address)).toString();
  }

  private ClusterCidrTranslation translation(String cluster) {
    var store = ClusterSetStore.in(host().paths().authority(host().fabric().authority()));
    try {
      var member = store.read().state().members().get(cluster);
      return member == null ? ClusterCidrTranslation.NONE : member.ranges().translation();
    } catch (IOException failed) {
      throw new LabException("failed to read " + store.directory(), failed);
    }
  }

  /** Checks that a cut refers only to clusters, nodes and sites of this lab. */
  void check(NetworkPartition cut) {
    var topology = topology();
    expand(cut).forEach(part -> NetworkPartitionRules.check(topology, part));
  }

  void applyCuts(Collection<NetworkPartition> cuts) {
    new LabNetwork(paths, topology())
        .applyCuts(cuts.stream().flatMap(cut -> expand(cut).stream()).toList());
  }

  /**
   * Replaces the clusters in a cut with their sites. An isolated cluster loses the other clusters,
   * but its own sites stay connected to each other.
   */
  private List<NetworkPartition> expand(NetworkPartition cut) {
    var b = cut.b();
    if (b == null && !clusters.containsKey(cut.a())) {
      return List.of(cut);
    }
    var others = b == null ? clusters.keySet() : Set.of(b);
    var parts = new ArrayList<NetworkPartition>();
    var inside = sitesOrSelf(cut.a());
    for (var other : others) {
      for (var outside : sitesOrSelf(other)) {
        if (!inside.contains(outside)) {
          inside.forEach(one -> parts.add(NetworkPartition.of(one, outside)));
        }
      }
    }
    return parts;
  }

  private List<String> sitesOrSelf(String name) {
    var cluster = clusters.get(name);
    return cluster == null
        ? List.of(name)
        : cluster.topology().sites().stream()
            .map(site -> cluster.paths().qualify(site.name()))
            .toList();
  }

  /**
   * Joins a member to the host as an administrator would, and returns the first line of the output
   * of {@code selvedge cluster join}. A member that Helm installed gets its token in a Secret
   * instead.
   *
   * @param timeout the longest time to wait for each change of an object in Kubernetes
   */
  public String join(String member, Duration timeout) {
    var token = host().hasKubernetes() ? awaitToken(member, timeout) : invite(member);
    if (LabKubelets.isEnabled(cluster(member).paths())) {
      joinWithSecret(member, token, timeout);
      return "joined with the token in the Secret cluster-token";
    }
    return selvedge(member, "cluster", "join", token).lines().findFirst().orElse("");
  }

  private void joinWithSecret(String member, String token, Duration timeout) {
    var lab = cluster(member);
    lab.applyManifest(
        "cluster-token.yaml",
        """
        apiVersion: v1
        kind: Secret
        metadata: { name: cluster-token, namespace: selvedge }
        stringData: { token: "%s" }
        """
            .formatted(token));
    lab.runKubectl(
        "wait",
        "fabric/" + member,
        "--for=condition=Joined",
        "--timeout=%ds".formatted(timeout.toSeconds()));
  }

  private String invite(String member) {
    var output = selvedge(clusters.firstEntry().getKey(), "cluster", "invite", member, "-ojson");
    try {
      return String.valueOf(JSON.std.mapFrom(output).get("token"));
    } catch (IOException invalid) {
      throw new LabException(
          "failed to parse the output of 'selvedge cluster invite': " + output, invalid);
    }
  }

  private String awaitToken(String member, Duration timeout) {
    var object = "clusters.fabedge.io/" + member;
    if (host().runKubectl("get", object, "--ignore-not-found", "-oname").isBlank()) {
      ProcessRunner.runOrThrow(
          host().kubectl(List.of("create", "-f", "-")),
          "apiVersion: fabedge.io/v1alpha1\nkind: Cluster\nmetadata: { name: %s }\n"
              .formatted(member));
    }
    host()
        .runKubectl(
            "wait",
            object,
            "--for=jsonpath={.spec.token}",
            "--timeout=%ds".formatted(timeout.toSeconds()));
    return host().runKubectl("get", object, "-ojsonpath={.spec.token}").strip();
  }

  /**
   * Runs {@code selvedge} on the authority node of a cluster and returns its standard output.
   *
   * @throws LabException if the command fails; the message omits the arguments after the second,
   *     which may contain a token
   */
  public String selvedge(String cluster, String... arguments) {
    var lab = cluster(cluster);
    var authority = lab.fabric().authority();
    var all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--config", lab.paths().config(authority).toString()));
    var result = ProcessRunner.run(LabHostJoiner.selvedge(lab.netns(authority), all), "");
    if (result.code() != 0) {
      throw new LabException(
          "'selvedge %s' failed in cluster %s: %s"
              .formatted(
                  String.join(" ", all.subList(0, 2)),
                  cluster,
                  (result.err() + result.out()).strip()));
    }
    return result.out();
  }

  /**
   * Waits until the nodes of all clusters are healthy.
   *
   * @throws LabException on timeout; the message includes the logs of the unhealthy nodes
   */
  public void awaitHealthy(Duration timeout) {
    clusters.forEach((name, cluster) -> {
      if (!cluster.awaitHealthy(timeout)) {
        throw new LabException(
            "not all nodes of cluster %s are healthy after %d s:%s"
                .formatted(name, timeout.toSeconds(), LabBuilder.unhealthyNodeLogs(cluster)));
      }
    });
  }

  /**
   * Waits until each pod has reached all pods of other clusters with which it shares a Community in
   * the host's manifests.
   *
   * @throws LabException on timeout; the message lists the pairs that are not connected
   */
  public void awaitConnected(Duration timeout) {
    var pending = new LinkedHashSet<List<Pod>>();
    for (var objects : LabManifests.read(host().intentDirectory()).files().values()) {
      for (var object : objects) {
        var pods = object.kind().equals("Community") ? podsOf(object) : List.<Pod>of();
        for (var from : pods) {
          pods.stream()
              .filter(to -> !to.cluster().equals(from.cluster()))
              .forEach(to -> pending.add(List.of(from, to)));
        }
      }
    }
    // Stop at the first failure, because each failed ping takes a second.
    Await.until(
        timeout,
        () -> {
          while (!pending.isEmpty() && reaches(pending.getFirst())) {
            pending.removeFirst();
          }
          return pending.isEmpty();
        });
    pending.removeIf(this::reaches);
    if (!pending.isEmpty()) {
      throw new LabException(
          "these pods share a Community but cannot reach each other after %d s: %s"
              .formatted(timeout.toSeconds(), pending));
    }
  }

  private record Pod(String cluster, String name) {
    @Override
    public String toString() {
      return name + " in " + cluster;
    }
  }

  private boolean reaches(List<Pod> pair) {
    var from = pair.getFirst();
    var to = pair.getLast();
    var address = podAddress(from.cluster(), to.cluster(), to.name());
    var source = cluster(from.cluster());
    return hasRoute(source, from.name(), address)
        && source.netns(from.name()).run("ping", "-n", "-c", "1", "-W", "1", address).code() == 0;
  }

  /**
   * Returns whether the node of a pod has a specific route to an address. Until a node has applied
   * a join, it sends the packets for the new cluster unencrypted along its default route.
   */
  private static boolean hasRoute(Lab cluster, String pod, String address) {
    return cluster.topology().pods().stream()
        .filter(each -> each.name().equals(pod))
        .map(each -> cluster.netns(each.node()))
        .map(node -> node.runOrThrow("ip", "route", "show", "table", "all", "match", address))
        .flatMap(String::lines)
        .anyMatch(route -> !route.contains("default "));
  }

  private List<Pod> podsOf(UnvalidatedManifestObject community) {
    var members = new TreeSet<String>();
    try {
      var spec = community.fields().find("spec");
      var list = spec == null ? null : spec.find("members");
      if (list != null) {
        for (var member : list.items()) {
          members.add(member.text());
        }
      }
    } catch (ManifestException invalid) {
      throw new LabException(invalid.error().toString(), invalid);
    }
    var pods = new ArrayList<Pod>();
    clusters.forEach((name, cluster) -> {
      for (var pod : cluster.topology().pods()) {
        boolean isEdge = cluster.fabric().member(pod.node()).isEdge();
        var member = isEdge ? pod.node() : ClusterSetAdmission.CLOUD_MEMBER;
        if (members.contains(name + "." + member)) {
          pods.add(new Pod(name, pod.name()));
        }
      }
    });
    return pods;
  }

  /** Formats the status of each cluster, followed by the status of their shared network. */
  String table() {
    var text = new StringBuilder();
    var network = "";
    for (var cluster : clusters.entrySet()) {
      var status = cluster.getValue().snapshot();
      text.append("cluster %s (--lab %s)\n".formatted(cluster.getKey(), status.lab()));
      text.append(status.nodesAndPods());
      network = status.network();
    }
    return text + network;
  }

  /** Returns the JSON document that contains the status document of each cluster by name. */
  Map<String, Object> document() {
    var documents = new LinkedHashMap<String, Object>();
    clusters.forEach((name, cluster) -> documents.put(name, cluster.snapshot().document()));
    return Map.of("lab", paths.lab(), "clusters", documents);
  }
}
