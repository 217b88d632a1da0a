// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.lab.kubernetes.ControlPlaneFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The file locations and network namespace names of one lab. Paths are kept short because a Unix
 * socket path is limited to 107 bytes. A lab name cannot contain a hyphen, so that the namespace
 * prefix of one lab never matches the namespaces of another.
 *
 * <p>The name {@code LAB-CLUSTER} refers to one cluster of a {@link MultiClusterLab}. The files and
 * namespaces of a cluster are nested in those of the whole lab, and are removed with them.
 */
record LabPaths(Path base, String lab) {
  private static final Path BASE = Path.of("/run/selvedge-lab");
  private static final String FABRIC = "fabric.json";

  /** The user name with which the authority node authenticates to the lab's API server. */
  static final String CLOUD_USER = "cloud";

  private static final Pattern NAME =
      Pattern.compile("[a-z][a-z0-9]{0,11}(-%s)?".formatted(MultiClusterManifest.NAME));

  LabPaths {
    if (!NAME.matcher(lab).matches()) {
      throw new LabException(
          ExitCode.USAGE,
          ("'%s' is not a valid lab name; use up to 12 lower-case letters"
                  + " and digits, starting with a letter")
              .formatted(lab));
    }
  }

  LabPaths(String lab) {
    this(BASE, lab);
  }

  Path root() {
    return isCluster() ? whole().root().resolve("cluster-" + cluster()) : base.resolve(lab);
  }

  /** Returns whether these paths belong to one cluster of a lab with several clusters. */
  boolean isCluster() {
    return lab.contains("-");
  }

  /** Returns the name of the cluster. Requires {@link #isCluster}. */
  String cluster() {
    return lab.substring(lab.indexOf('-') + 1);
  }

  LabPaths cluster(String name) {
    return new LabPaths(base, lab + "-" + name);
  }

  /** Returns the paths of the lab that contains this cluster, or these paths for a whole lab. */
  LabPaths whole() {
    return isCluster() ? new LabPaths(base, lab.substring(0, lab.indexOf('-'))) : this;
  }

  /** Returns the file that lists the clusters of the lab, one on each line and the host first. */
  Path clusterList() {
    return root().resolve("clusters");
  }

  /** Returns the lab's clusters with the host first, or an empty list for a single fabric. */
  List<LabPaths> clusters() {
    if (Files.notExists(clusterList())) {
      return List.of();
    }
    try {
      return Files.readAllLines(clusterList()).stream().map(this::cluster).toList();
    } catch (IOException unreadable) {
      throw new LabException("failed to read " + clusterList(), unreadable);
    }
  }

  /** Returns the paths of the host if the lab has several clusters, and otherwise these paths. */
  LabPaths defaultFabric() {
    var clusters = clusters();
    return clusters.isEmpty() ? this : clusters.getFirst();
  }

  /** Returns the names of all other running labs. */
  List<String> otherLabs() {
    try (var labs = Files.list(base)) {
      return labs.map(each -> each.getFileName().toString())
          .filter(each -> NAME.matcher(each).matches())
          .map(each -> new LabPaths(base, each))
          .flatMap(each -> Stream.concat(Stream.of(each), each.clusters().stream()))
          .filter(each -> Files.exists(each.fabric()))
          .map(LabPaths::lab)
          .filter(each -> !each.equals(lab))
          .sorted()
          .toList();
    } catch (IOException e) {
      return List.of();
    }
  }

  Path labDocument() {
    return root().resolve("lab.yaml");
  }

  Path fabric() {
    return root().resolve(FABRIC);
  }

  /**
   * Returns the file that contains the id of the process that is building the lab or running the
   * demo in it.
   */
  Path owner() {
    return whole().root().resolve("owner");
  }

  Path cuts() {
    return whole().root().resolve("cuts");
  }

  /** Returns the directory that contains the profile of each shaped link. */
  Path links() {
    return root().resolve("links");
  }

  Path intent() {
    return root().resolve("intent");
  }

  /**
   * Returns the directory of the lab's Kubernetes control plane, which exists only if the lab has
   * one.
   */
  Path kubernetes() {
    return root().resolve("kubernetes");
  }

  /** Returns the kubeconfig with which the authority node connects to the lab's API server. */
  Path kubeconfig() {
    return new ControlPlaneFiles(kubernetes(), 0).kubeconfig(CLOUD_USER);
  }

  /** Returns the directory of the offline root key, which no node uses. */
  Path offlineRoot() {
    return root().resolve("root");
  }

  /** Returns the directory in which the authority stores its signing key and its state. */
  Path authority(String node) {
    return node(node).resolve("authority");
  }

  /** Returns the directory from which the authority reads the public keys of nodes. */
  Path registrations(String node) {
    return new AuthorityDirectory(authority(node)).registrations();
  }

  /** Returns the settings of the H2 database in which the authority stores its event journal. */
  JournalSettings journal(String node) {
    return JournalSettings.parse("h2:" + authority(node).resolve("journal"), "", authority(node));
  }

  Path node(String name) {
    return root().resolve("nodes").resolve(name);
  }

  /** Returns the directory of a {@link BootedHost}, which has its settings and its console. */
  Path bootedHost(String node) {
    return node(node).resolve("host");
  }

  /** Returns the possible directories of booted hosts, also if the lab is only partly built. */
  List<Path> bootedHosts() {
    var nodes = Objects.requireNonNullElse(root().resolve("nodes").toFile().list(), new String[0]);
    return Stream.concat(
            Stream.of(nodes).map(this::bootedHost),
            clusters().stream().flatMap(cluster -> cluster.bootedHosts().stream()))
        .toList();
  }

  Path data(String node) {
    return node(node).resolve("data");
  }

  Path enrollment(String node) {
    return node(node).resolve("enrollment");
  }

  Path config(String node) {
    return node(node).resolve("node.conf");
  }

  /**
   * Returns the file of extra JVM options for a node, which are taken from the arguments of the
   * node's pod.
   */
  Path options(String node) {
    return node(node).resolve("pod.jvmoptions");
  }

  Path log(String node) {
    return node(node).resolve("node.log");
  }

  Path socket(String node) {
    return data(node).resolve("node.sock");
  }

  /**
   * Returns the resolv.conf that lists a node's upstream DNS servers. The lab does not create this
   * file, so a node has no upstream servers by default.
   */
  Path resolvConf(String node) {
    return node(node).resolve("resolv.conf");
  }

  /** Returns the directory of files that replace the host's files in /etc for the lab's pods. */
  Path podsEtc() {
    return root().resolve("etc");
  }

  /** Returns the file that contains the UID that the API server assigned to a pod. */
  Path podUid(String pod) {
    return kubernetes().resolve("pod-" + pod + ".uid");
  }

  Path conflists(String node) {
    return node(node).resolve("cni/net.d");
  }

  Path plugins(String node) {
    return node(node).resolve("cni/plugins");
  }

  Path cniResults(String node) {
    return node(node).resolve("cni/results");
  }

  Path addressLeases(String node) {
    return node(node).resolve("cni/ipam");
  }

  String namespacePrefix() {
    return "selv-" + lab + "-";
  }

  /**
   * Returns the network namespace of a node, a pod, the WAN router ({@code wan}) or a site gateway
   * ({@code box-SITE}).
   */
  Netns netns(String name) {
    if (isCluster() && name.equals(LabTopology.WAN)) {
      return whole().netns(name);
    }
    if (isCluster() && name.startsWith("box-")) {
      return whole().netns("box-" + qualify(name.substring("box-".length())));
    }
    return new Netns(namespacePrefix() + name);
  }

  /** Returns the name that a node or site has in the network of the whole lab. */
  String qualify(String name) {
    return isCluster() ? cluster() + "-" + name : name;
  }
}
