// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.sim.link.LinkProfile;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/**
 * Builds a lab step by step: files, enrollment, network, clear-text counters, network cuts, nodes
 * and pods. If a step throws, the caller must remove the partly built lab.
 */
final class LabBuilder {
  private final LabPaths paths;
  private final LabManifests manifests;
  private final LabTopology topology;
  private final LabNodeConfigWriter.IntentMode source;

  private final ProgressPrinter progress;

  LabBuilder(
      LabPaths paths,
      LabManifests manifests,
      LabNodeConfigWriter.IntentMode source,
      ProgressPrinter progress) {
    this.paths = paths;
    this.manifests = manifests;
    this.topology = manifests.topology();
    this.source = source;

    this.progress = progress;
  }

  /**
   * Reserves the lab's name by creating its directory, and records this process as the owner.
   *
   * @throws LabException if a lab with this name already exists
   */
  static void claim(LabPaths paths) {
    if (paths.isCluster()) {
      throw new LabException(
          ExitCode.USAGE,
          ("'%s' is not a valid lab name, because a hyphen selects one cluster of a"
                  + " lab; use only lower-case letters and digits")
              .formatted(paths.lab()));
    }
    try {
      Files.createDirectories(paths.root().getParent());
      Files.createDirectory(paths.root());
      Files.writeString(paths.owner(), Long.toString(ProcessHandle.current().pid()));
    } catch (FileAlreadyExistsException taken) {
      throw new LabException(
          ("lab '%s' already exists; remove it with 'selvedge lab down"
                  + " --lab %s', or choose another name with --lab")
              .formatted(paths.lab(), paths.lab()),
          taken);
    } catch (IOException denied) {
      throw new LabException(
          "failed to create %s (%s); run the command as root".formatted(paths.root(), denied),
          denied);
    }
  }

  /**
   * Builds the lab up to and including starting the nodes. Does not create pods or wait for the
   * nodes to become healthy.
   */
  Lab build(LabLifecycleManager.InitialCuts initialCuts, Consumer<Lab> beforeInstall) {
    var lab = enroll();
    var cuts = new TreeSet<>(initialCuts.of(topology, lab.fabric()));
    createNetwork(paths, topology, lab.counters(), progress);
    cuts.forEach(lab::cut);
    if (!cuts.isEmpty()) {
      progress.print("blocked these network paths: " + cuts);
    }
    start(lab, beforeInstall);
    return lab.reload(); // Booted hosts get their fabric addresses when they join.
  }

  /** Creates the namespaces and links of a whole lab, and installs its clear-text counters. */
  static void createNetwork(
      LabPaths paths, LabTopology topology, ClearTextCounters counters, ProgressPrinter progress) {
    new LabNetwork(paths, topology).up();
    progress.print(
        "created the network: %d sites connected by a WAN router"
            .formatted(topology.sites().size()));
    counters.install();
    progress.print(
        ("installed %d counters for unencrypted pod traffic and verified"
                + " each with a test packet")
            .formatted(counters.read().size()));
  }

  /** Shapes the links, and starts any API server and the nodes. The network must exist. */
  void start(Lab lab, Consumer<Lab> beforeInstall) {
    var fabric = lab.fabric();
    var links = new TreeMap<String, LinkProfile>();
    topology.sites().forEach(site -> links.put(site.name(), site.link()));
    topology.nodes().forEach(node -> links.put(node.name() + "/eth0", node.link()));
    links.values().removeIf(LinkProfile.NONE::equals);
    links.forEach(lab.links()::shape);
    if (!links.isEmpty()) {
      progress.print("shaped these links: " + LabStatus.formatLinks(lab.links().profiles()));
    }
    if (source.isKubernetes()) {
      LabKubernetes.up(
          paths, fabric.authority(), source == LabNodeConfigWriter.IntentMode.KUBELETS);
      progress.print(
          "started a Kubernetes API server on %s and applied the manifests"
              .formatted(fabric.authority()));
    }
    if (source != LabNodeConfigWriter.IntentMode.KUBELETS) {
      topology.pods().forEach(pod -> new LabPodManifests(paths).declare(lab, pod));
    }
    startNodes(lab, beforeInstall);
    progress.print("nodes started: " + topology.nodeNames());
  }

  private void startNodes(Lab lab, Consumer<Lab> beforeInstall) {
    try {
      new FakeCloudCni(paths, topology, OfflineLabEnroller.intent(paths)).install(_ -> true);
      if (!bootedNodes().isEmpty()) {
        progress.print("booting hosts; the first run installs Debian, which takes minutes");
      }
      if (source == LabNodeConfigWriter.IntentMode.KUBELETS) {
        new LabKubelets(paths, lab).up();
        progress.print("started the kubelets and loaded the container images");
      }
      forEachNode(
          lab, bootedNodes(), node -> lab.bootedHost(node.name()).create(topology.siteOf(node)));
      beforeInstall.accept(lab);
      if (source == LabNodeConfigWriter.IntentMode.KUBELETS) {
        new HelmInstaller(paths, lab).run(progress);
      } else if (source == LabNodeConfigWriter.IntentMode.OPERATOR) {
        LabKubernetes.of(paths, lab.fabric()).enableOperator(paths, lab);
        FakeKubelet.start(paths, lab);
      } else {
        topology.nodes().stream()
            .filter(node -> !node.isBooted())
            .forEach(node -> lab.process(node.name()).start());
        installOnBootedHosts(lab);
      }
    } catch (IOException failed) {
      throw new LabException("failed to start the nodes: " + failed.getMessage(), failed);
    }
  }

  private List<LabTopology.Node> bootedNodes() {
    return topology.nodes().stream().filter(LabTopology.Node::isBooted).toList();
  }

  private void installOnBootedHosts(Lab lab) {
    var fabric = lab.fabric();
    forEachNode(
        lab,
        bootedNodes(),
        node -> {
          progress.print("installing the Debian package on " + node.name());
          lab.bootedHost(node.name()).install(lab.fabric().authority());
        });
    for (var node : bootedNodes()) {
      var status = lab.requireStatus(node.name());
      var communities = fabric.member(node.name()).communities();
      fabric =
          fabric.with(
              new LabFabricDescription.Member(
                  node.name(), status.roles(), status.site(), status.fabricAddress(), communities));
      fabric.write(paths.fabric());
    }
  }

  /** Runs a step for several nodes concurrently, and reports all failures together. */
  private static void forEachNode(
      Lab lab, List<LabTopology.Node> nodes, Consumer<LabTopology.Node> step) {
    var failures = new ConcurrentLinkedQueue<String>();
    try (var each = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var node : nodes) {
        each.execute(() -> {
          try {
            step.accept(node);
          } catch (LabException failed) {
            failures.add(String.valueOf(failed.getMessage()));
          }
        });
      }
    }
    if (!failures.isEmpty()) {
      throw new LabException(String.join("\n", failures) + "\n" + unhealthyNodeLogs(lab));
    }
  }

  /** Copies the manifests, and writes the credentials and configuration of each node. */
  Lab enroll() {
    if (!bootedNodes().isEmpty()
        && (source == LabNodeConfigWriter.IntentMode.OPERATOR
            || source == LabNodeConfigWriter.IntentMode.KUBELETS)) {
      throw new LabException(
          ExitCode.USAGE,
          "the operator cannot deploy nodes on booted hosts; use --kubernetes --no-operator");
    }
    try {
      Files.createDirectories(paths.intent());
    } catch (IOException e) {
      throw new LabException("failed to create a directory in " + paths.root() + ": " + e, e);
    }
    var labFile = manifests.labFile();
    LabManifests.copy(labFile, paths.labDocument());
    manifests.copyInto(paths.intent(), List.of(labFile));
    var fabric = OfflineLabEnroller.enroll(paths, topology);
    var labNodes = new TreeSet<>(topology.nodeNames());
    if (!labNodes.equals(fabric.members().keySet())) {
      throw new LabException(
          ("the Lab document lists the nodes %s, but the manifests declare"
                  + " %s; both must list the same nodes")
              .formatted(labNodes, fabric.members().keySet()));
    }
    bootedNodes().forEach(node -> labNodes.remove(node.name()));
    labNodes.forEach(node ->
        LabNodeConfigWriter.write(
            paths,
            node,
            node.equals(fabric.authority()) ? source : LabNodeConfigWriter.IntentMode.NONE));
    fabric.write(paths.fabric());
    progress.print(
        "enrolled %d nodes; %s runs the authority".formatted(labNodes.size(), fabric.authority()));
    return new Lab(paths, topology, fabric);
  }

  /** Creates the pods of each node as soon as the node has written its CNI conflist. */
  void pods(Lab lab, Duration timeout) {
    if (source == LabNodeConfigWriter.IntentMode.KUBELETS) {
      new LabKubelets(paths, lab).pods(timeout.multipliedBy(2));
      new HelmInstaller(paths, lab).recordFabricAddresses();
      progress.print("started %d pods through the kubelets".formatted(topology.pods().size()));
      return;
    }
    var pods = new LabPods(paths, topology);
    forEachNode(lab, topology.nodes(), node -> pods.createOn(node.name(), timeout));
    topology.pods().forEach(pod -> new LabPodManifests(paths).reportAddresses(lab, pod));
    progress.print("created %d pods with the CNI plugins".formatted(topology.pods().size()));
    if (source == LabNodeConfigWriter.IntentMode.OPERATOR) {
      LabKubernetes.of(paths, lab.fabric()).awaitOperator(timeout);
      progress.print(
          "the operator has deployed all nodes, and the agents have joined with"
              + " their service account tokens");
    }
  }

  /**
   * Returns the reason and the last log lines of each unhealthy node, for use in error messages.
   */
  static String unhealthyNodeLogs(Lab lab) {
    var text = new StringBuilder();
    lab.unhealthyNodes()
        .forEach((node, reason) -> {
          text.append("%n%s %s; last log lines:%n".formatted(node, reason));
          lab.process(node)
              .logTail(12)
              .forEach(line -> text.append("    ").append(line).append('\n'));
        });
    return text.toString();
  }
}
