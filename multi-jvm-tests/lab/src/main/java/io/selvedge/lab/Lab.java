// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.disk.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A running lab, which is a complete fabric in network namespaces on one host. It provides access
 * to the nodes and pods, and can cut network links and kill node JVMs. All state is stored in files
 * and in the kernel, so any process can open the lab. Not thread-safe.
 */
public final class Lab {
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(20);

  private final LabPaths paths;
  private final LabTopology topology;
  private final LabFabricDescription fabric;

  Lab(LabPaths paths, LabTopology topology, LabFabricDescription fabric) {
    this.paths = paths;
    this.topology = topology;
    this.fabric = fabric;
  }

  /** Opens a lab or one of its clusters. A lab with several clusters opens as its host. */
  static Lab open(LabPaths selected) {
    var paths = selected.defaultFabric();
    var fabric = fabric(paths);
    return new Lab(paths, LabManifests.read(paths.labDocument()).topology(), fabric);
  }

  /**
   * Reads the fabric description of a running lab.
   *
   * @throws LabException if the lab is not running; the message lists the labs that are
   */
  static LabFabricDescription fabric(LabPaths paths) {
    if (!Files.exists(paths.fabric())) {
      var others = paths.otherLabs();
      throw new LabException(
          ExitCode.NOT_FOUND,
          "lab '%s' is not running; %s"
              .formatted(
                  paths.lab(),
                  others.isEmpty()
                      ? "start one with 'selvedge lab up -f examples/demo'"
                      : "use --lab to select a running lab: " + String.join(", ", others)));
    }
    return LabFabricDescription.read(paths.fabric());
  }

  public String name() {
    return paths.lab();
  }

  LabPaths paths() {
    return paths;
  }

  /** Reopens the lab to pick up hosts that were added or removed since it was opened. */
  public Lab reload() {
    return open(paths);
  }

  public LabStatus snapshot() {
    return LabStatus.of(this);
  }

  /** Returns the directory that contains the lab's files. It is deleted when the lab is removed. */
  public Path files() {
    return paths.root();
  }

  public LabTopology topology() {
    return topology;
  }

  public LabFabricDescription fabric() {
    return fabric;
  }

  /**
   * Returns the address at the given offset in the fabric's first service CIDR, or null if there is
   * no service CIDR.
   */
  public @Nullable String serviceAddress(int number) {
    return OfflineLabEnroller.intent(paths).fabric().serviceCidrs().stream()
        .findFirst()
        .map(range -> range.address(number).toString())
        .orElse(null);
  }

  /** Returns the manifest directory that the authority watches. */
  public Path intentDirectory() {
    return paths.intent();
  }

  /** Returns the counters of the whole network, including that of the lab's other clusters. */
  public ClearTextCounters counters() {
    if (paths.isCluster()) {
      return MultiClusterLab.open(paths.whole()).counters();
    }
    return new ClearTextCounters(paths, topology, fabric.protectedCidrs());
  }

  /**
   * Returns the network namespace of a node, a pod, the WAN router ({@code wan}) or a site gateway
   * ({@code box-SITE}).
   */
  public Netns netns(String name) {
    boolean known =
        topology.hasNode(name)
            || topology.hasPod(name)
            || name.equals(LabTopology.WAN)
            || topology.sites().stream().anyMatch(site -> site.gatewayName().equals(name));
    if (!known) {
      throw new LabException(
          ExitCode.NOT_FOUND,
          ("'%s' not found in this lab; nodes: %s, pods: %s, WAN router:"
                  + " wan, site gateways: %s")
              .formatted(
                  name,
                  topology.nodeNames(),
                  topology.pods().stream().map(LabTopology.Pod::name).toList(),
                  topology.sites().stream().map(LabTopology.Site::gatewayName).toList()));
    }
    if (topology.hasPod(name)) {
      return pods().netns(topology.pod(name));
    }
    var booted = topology.hasNode(name) ? BootedHost.find(paths, host(name)) : null;
    return booted == null ? paths.netns(name) : booted.netns();
  }

  /** Returns the host of a node that has {@code host: container} or {@code host: qemu}. */
  public BootedHost bootedHost(String node) {
    var booted = BootedHost.find(paths, host(node));
    if (booted == null) {
      throw new LabException(ExitCode.USAGE, node + " is not a booted host");
    }
    return booted;
  }

  LabPods pods() {
    return new LabPods(paths, topology);
  }

  /** Unplugs a node, kills its processes and deletes its namespaces and those of its pods. */
  void powerOff(LabTopology.Node node) {
    var name = node.name();
    var namespaces = new ArrayList<>(List.of(paths.netns(name), paths.netns(name + "-probe")));
    topology.podsOf(name).forEach(pod -> namespaces.add(paths.netns(pod.name())));
    if (node.isBooted()) {
      bootedHost(name).powerOff();
    }
    new LabNetwork(paths, topology).detach(node);
    LabNetwork.destroy(namespaces);
  }

  public String podAddress(String pod) {
    var addresses = podAddresses(pod);
    if (addresses.isEmpty()) {
      throw new LabException(
          "pod %s has no IP address; check %s"
              .formatted(pod, process(topology.pod(pod).node()).describeLog()));
    }
    return addresses.getFirst();
  }

  /**
   * Returns the IP address of each pod, keyed by pod name. The value is empty for a pod without an
   * address.
   */
  SortedMap<String, String> podAddresses() {

    var addresses = new TreeMap<String, String>();
    topology
        .pods()
        .forEach(pod ->
            addresses.put(pod.name(), podAddresses(pod.name()).stream().findFirst().orElse("")));
    return addresses;
  }

  /** Returns the IP addresses of a pod, with IPv4 first. */
  public List<String> podAddresses(String pod) {
    return LabPods.addresses(topology.hasPod(pod) ? netns(pod) : paths.netns(pod));
  }

  /** Returns the operations that add, label and remove pods, and that inform the authority. */
  public LabPodEditor podEditor() {
    return new LabPodEditor(paths, this);
  }

  /** Replaces the lab's topology file, and returns the lab with that topology. */
  Lab save(LabTopology updated) {
    try {
      AtomicFile.write(paths.labDocument(), LabManifestParser.text(paths.lab(), updated));
    } catch (IOException e) {
      throw new LabException("failed to write " + paths.labDocument(), e);
    }
    return new Lab(paths, updated, fabric);
  }

  /** Returns the faults that can be injected into the kubelet of a host. */
  public KubeletFaults kubelet(String node) {
    return new KubeletFaults(paths, this, node);
  }

  public LabLinkShaping links() {
    return new LabLinkShaping(paths, topology);
  }

  /** Returns the fault injector that restarts the lab's pods and reboots its hosts. */
  public LabFaultInjector faultInjector() {
    return new LabFaultInjector(paths, this);
  }

  /**
   * Returns the status of each node, keyed by node name. The value is null for a node that does not
   * respond.
   */
  public Map<String, @Nullable NodeStatusReply> statuses() {
    var all = new LinkedHashMap<String, @Nullable NodeStatusReply>();
    for (var node : topology.nodes()) {
      all.put(node.name(), status(node.name()));
    }
    return all;
  }

  /** Returns the status of a node, or null if the node does not respond. */
  public @Nullable NodeStatusReply status(String node) {
    try {
      if (topology.hasNode(node) && host(node).host().kind() == LabTopology.HostKind.QEMU) {
        Await.sleep(Duration.ofSeconds(1)); // Frequent requests would starve an emulated host.
        return new NodeStatusClient(paths.socket(node), STATUS_TIMEOUT).status();
      }
      return new NodeStatusClient(paths.socket(node)).status();
    } catch (IOException down) {
      return null;
    }
  }

  /**
   * Waits until a starting or busy node responds, and returns its status.
   *
   * @throws LabException on timeout; the message includes the last lines of the node's log
   */
  NodeStatusReply awaitStatus(String node, Duration timeout) {
    var latest = new AtomicReference<@Nullable NodeStatusReply>();
    Await.until(timeout, () -> latest.updateAndGet(_ -> status(node)) != null);
    var status = latest.get();
    if (status == null) {
      throw new LabException(
          "%s did not respond within %d s; last log lines:%n%s"
              .formatted(node, timeout.toSeconds(), String.join("\n", process(node).logTail(12))));
    }
    return status;
  }

  /**
   * Returns the status of a running node, waiting up to 20 seconds because the host may be
   * overloaded.
   */
  public NodeStatusReply requireStatus(String node) {
    return awaitStatus(node, STATUS_TIMEOUT);
  }

  public LabNodeProcess process(String node) {
    return new LabNodeProcess(paths, host(node));
  }

  LabTopology.Node host(String name) {
    if (!topology.hasNode(name)) {
      throw new LabException(
          ExitCode.NOT_FOUND,
          "node '%s' not found; available nodes: %s".formatted(name, topology.nodeNames()));
    }
    return topology.node(name);
  }

  public SortedSet<NetworkPartition> cuts() {
    try {
      var cuts = new TreeSet<NetworkPartition>();
      if (Files.exists(paths.cuts())) {
        Files.readAllLines(paths.cuts()).forEach(line -> cuts.add(NetworkPartition.parse(line)));
      }
      return cuts;
    } catch (IOException unreadable) {
      throw new LabException("failed to read " + paths.cuts(), unreadable);
    }
  }

  /**
   * Disconnects the nodes or sites of the given cut, until {@link #heal} or {@link #healAll} is
   * called. In a lab with several clusters, a cut can also name a cluster, or a node or site of any
   * cluster as {@code CLUSTER-NAME}.
   *
   * @throws LabException if the cut refers to an unknown node or site
   */
  public void cut(NetworkPartition cut) {
    var qualified = qualify(cut);
    if (paths.isCluster()) {
      MultiClusterLab.open(paths.whole()).check(qualified);
    } else {
      NetworkPartitionRules.check(topology, cut);
    }
    var cuts = new TreeSet<>(cuts());
    cuts.add(qualified);
    apply(cuts);
  }

  private NetworkPartition qualify(NetworkPartition cut) {
    var b = cut.b();
    return NetworkPartition.of(qualify(cut.a()), b == null ? null : qualify(b));
  }

  private String qualify(String name) {
    return topology.hasNode(name) || topology.hasSite(name) ? paths.qualify(name) : name;
  }

  /**
   * Removes a network cut.
   *
   * @throws LabException if the cut is not active
   */
  public void heal(NetworkPartition cut) {
    var cuts = new TreeSet<>(cuts());
    if (!cuts.remove(qualify(cut))) {
      throw new LabException(
          ExitCode.NOT_FOUND, "there is no cut '%s'; active cuts: %s".formatted(cut, cuts));
    }
    apply(cuts);
  }

  public void healAll() {
    apply(new TreeSet<>());
  }

  /**
   * Saves the set of simulated network partitions (cuts) to a file and then installs their nftables
   * rules. If the process crashes in between, the next call installs the rules for all saved cuts.
   */
  private void apply(SortedSet<NetworkPartition> cuts) {
    try {
      Files.write(paths.cuts(), cuts.stream().map(NetworkPartition::toString).toList());
    } catch (IOException e) {
      throw new LabException("failed to write " + paths.cuts(), e);
    }
    if (paths.isCluster()) {
      MultiClusterLab.open(paths.whole()).applyCuts(cuts);
    } else {
      new LabNetwork(paths, topology).applyCuts(List.copyOf(cuts));
    }
  }

  /**
   * Returns the nodes that are not healthy, each with the reason. A node is healthy if its pods
   * reach all allowed peers and its records are in sync.
   */
  public Map<String, String> unhealthyNodes() {
    var reasons = new TreeMap<String, String>();
    for (var node : topology.nodes()) {
      var status = status(node.name());
      if (status == null) {
        var running = process(node.name()).isRunning();
        reasons.put(node.name(), running ? "is not responding yet" : "has no running JVM");
      } else if (!status.isHealthy()) {
        reasons.put(node.name(), status.describeHealth());
      }
    }
    return reasons;
  }

  /** Waits until all nodes are healthy, and returns false if the timeout expires first. */
  public boolean awaitHealthy(Duration timeout) {
    return Await.until(timeout, () -> unhealthyNodes().isEmpty());
  }

  /**
   * Copies manifests into the directory that the authority watches. Does not check whether the
   * authority accepts them.
   */
  public void applyManifests(Path path) {
    checkManifests(path).copyInto(paths.intent(), List.of());
  }

  /**
   * Applies manifests to the lab's API server, or writes them to a file in the manifest directory
   * if the lab has no API server. Does not wait for the nodes.
   */
  public void applyManifest(String fileName, String text) {
    if (hasKubernetes()) {
      ProcessRunner.runOrThrow(kubectl(List.of("apply", "-f", "-")), text);
      return;
    }
    try {
      AtomicFile.write(paths.intent().resolve(fileName), text);
    } catch (IOException e) {
      throw new LabException("failed to write the manifest " + fileName, e);
    }
  }

  /** Deletes the objects that {@link #applyManifest} created from the same arguments. */
  public void deleteManifest(String fileName, String text) {
    if (hasKubernetes()) {
      ProcessRunner.runOrThrow(kubectl(List.of("delete", "-f", "-")), text);
    } else {
      delete(paths.intent().resolve(fileName));
    }
  }

  /**
   * Reads manifests and checks that they fit this lab: they must not contain a Lab document, and
   * every Node must have a lab host.
   */
  LabManifests checkManifests(Path path) {
    var manifests = LabManifests.read(path);
    if (!manifests.names("Lab").isEmpty()) {
      throw new LabException(
          "the manifests contain a Lab document, but the sites and pods"
              + " of a running lab cannot be changed; run 'selvedge lab down'"
              + " and then 'selvedge lab up'");
    }
    for (var node : manifests.names("Node")) {
      if (!topology.hasNode(node)) {
        throw new LabException(
            ExitCode.NOT_FOUND,
            ("node '%s' has no host in this lab; create one with"
                    + " 'selvedge lab add %s --site SITE'")
                .formatted(node, node));
      }
    }
    return manifests;
  }

  /** Returns the location from which the lab's authority reads its manifests. */
  LocalAuthorityPaths manifests() {
    return LocalAuthorityPaths.of(paths.config(fabric.authority()));
  }

  /**
   * Returns the command line that runs kubectl against the lab's API server as cluster
   * administrator.
   */
  public List<String> kubectl(List<String> arguments) {
    return LabKubernetes.of(paths, fabric).kubectl(arguments);
  }

  /** Runs kubectl against the lab's API server and returns its output. Throws if kubectl fails. */
  public String runKubectl(String... arguments) {
    return ProcessRunner.runOrThrow(kubectl(List.of(arguments)), "");
  }

  /**
   * Returns the command line that runs a bash command in the working directory of {@link
   * HelmInstaller}, with the lab's kubectl, helm and selvedge on the path.
   */
  public List<String> shellCommand(String line) {
    return new HelmInstaller(paths, this).shellCommand(line);
  }

  /**
   * Writes an administrator kubeconfig that reaches the lab's API server from any lab host, and
   * returns its path.
   */
  public Path kubeconfig() throws IOException {
    var adminConfig = Files.readString(paths.kubernetes().resolve("admin.kubeconfig"));
    return Files.writeString(
        paths.kubernetes().resolve("afar.kubeconfig"),
        adminConfig.replace(
            "server: \"https://127.0.0.1",
            "tls-server-name: localhost, server: \"https://" + host(fabric.authority()).address()));
  }

  public boolean hasKubernetes() {
    return Files.exists(paths.kubernetes());
  }

  /**
   * Prevents the authority from reading the manifests, by killing the API server or by renaming the
   * manifest directory.
   */
  public void disableIntentSource() {
    try {
      if (hasKubernetes()) {
        LabKubernetes.of(paths, fabric).kill();
      } else {
        Files.move(paths.intent(), movedIntentPath(), StandardCopyOption.ATOMIC_MOVE);
      }
    } catch (IOException failed) {
      throw new LabException("failed to make the manifests unavailable: " + failed, failed);
    }
  }

  /**
   * Lets the authority read the manifests again after {@link #disableIntentSource}, by restarting
   * the API server or by restoring the manifest directory. Does not wait for the API server, which
   * needs a few seconds to start.
   */
  public void restoreIntentSource() {
    try {
      if (hasKubernetes()) {
        LabKubernetes.of(paths, fabric).start();
      } else {
        Files.move(movedIntentPath(), paths.intent(), StandardCopyOption.ATOMIC_MOVE);
      }
    } catch (IOException failed) {
      throw new LabException("failed to make the manifests available again: " + failed, failed);
    }
  }

  private Path movedIntentPath() {
    return paths.intent().resolveSibling(paths.intent().getFileName() + ".away");
  }

  /**
   * Kills all processes of a lab and removes its namespaces and files, even if the lab is only
   * partly built. Idempotent.
   */
  static void down(LabPaths paths) {
    if (paths.isCluster()) {
      throw new LabException(
          ExitCode.USAGE,
          ("'%s' names one cluster, which cannot be removed alone; to remove the whole"
                  + " lab, run 'selvedge lab down --lab %s'")
              .formatted(paths.lab(), paths.whole().lab()));
    }
    paths.bootedHosts().forEach(BootedHost::remove);
    LabNetwork.down(paths);
    LabKubelets.cleanUp(paths);
    delete(paths.root());
  }

  /** Deletes a directory recursively. Does nothing if the directory does not exist. */
  public static void delete(Path directory) {
    if (!Files.exists(directory)) {
      return;
    }
    try (var files = Files.walk(directory)) {
      for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      throw new LabException("failed to remove " + directory + ": " + e, e);
    }
  }
}
