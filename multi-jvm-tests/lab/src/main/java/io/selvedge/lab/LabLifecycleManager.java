// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Creates a lab with its nodes and pods, and removes the lab again if creation fails or is
 * interrupted. To handle Ctrl-C, the caller must use the session inside a {@link CtrlCCleanupHook}.
 */
public final class LabLifecycleManager {
  /** The default name of a lab. */
  public static final String DEFAULT = "lab";

  private final LabPaths paths;

  private final ProgressPrinter progress;
  private Duration started = Duration.ZERO;
  private Consumer<Lab> beforeInstall = _ -> {};
  private LabNodeConfigWriter.IntentMode source = LabNodeConfigWriter.IntentMode.DIRECTORY;

  /**
   * Creates a session for the lab with the given name. The lab itself is not created until {@link
   * #up} is called.
   *
   * @throws LabException if the name is not a valid lab name
   */
  public static LabLifecycleManager of(String lab, ProgressPrinter progress) {
    return new LabLifecycleManager(new LabPaths(lab), progress);
  }

  LabLifecycleManager(LabPaths paths, ProgressPrinter progress) {
    this.paths = paths;

    this.progress = progress;
  }

  /**
   * Makes {@link #up} store the manifests in a Kubernetes API server, from which the authority
   * reads them.
   */
  public LabLifecycleManager withKubernetes() {
    source = LabNodeConfigWriter.IntentMode.KUBERNETES;
    return this;
  }

  /**
   * Makes {@link #up} use a Kubernetes API server and let the operator deploy the nodes as pods.
   */
  public LabLifecycleManager withOperator() {
    source = LabNodeConfigWriter.IntentMode.OPERATOR;
    return this;
  }

  /**
   * Makes {@link #up} run the nodes and pods with real kubelets. Blocks while the kubelet and Helm
   * binaries are installed, if they are missing.
   */
  public LabLifecycleManager withKubelets() {
    LabKubernetes.findPrograms("kubelet", "helm3", "helm4");
    source = LabNodeConfigWriter.IntentMode.KUBELETS;
    return this;
  }

  /**
   * Sets a callback that {@link #up} invokes after the lab's hosts are created and before Selvedge
   * runs on any of them.
   */
  public LabLifecycleManager withBeforeInstall(Consumer<Lab> callback) {
    beforeInstall = callback;
    return this;
  }

  public boolean hasKubernetes() {
    return source.isKubernetes();
  }

  /**
   * Creates the lab, starts its nodes and creates its pods. Does not wait for the nodes to become
   * healthy. If a step fails, the lab is removed again.
   *
   * @param manifests the directory that contains the manifests and the Lab document
   * @param timeout the longest time to wait for a node to accept pods
   */
  public Lab up(Path manifests, InitialCuts cuts, Duration timeout) {
    var read = LabManifests.read(manifests);
    read.topology();
    LabBuilder.claim(paths);
    boolean done = false;
    try {
      var builder = new LabBuilder(paths, read, source, progress);
      var lab = builder.build(cuts, beforeInstall);
      started = progress.elapsed();
      builder.pods(lab, timeout);
      done = true;
      return lab;
    } finally {
      if (!done) {
        down();
      }
    }
  }

  /**
   * Creates a lab with several clusters, starts their nodes and creates their pods. Does not join
   * the clusters or wait for the nodes to become healthy. If a step fails, the lab is removed
   * again.
   *
   * @param directory the directory that contains the MultiClusterLab document, and one subdirectory
   *     of manifests for each cluster
   * @param timeout the longest time to wait for a node to accept pods
   */
  public MultiClusterLab upClusters(Path directory, Duration timeout) {
    var manifests = MultiClusterManifest.read(directory);
    LabBuilder.claim(paths);
    boolean done = false;
    try {
      var builders = new LinkedHashMap<Lab, LabBuilder>();
      manifests.forEach((name, read) -> {
        var builder = new LabBuilder(paths.cluster(name), read, source, progress.named(name));
        builders.put(builder.enroll(), builder);
      });
      Files.write(paths.clusterList(), manifests.keySet());
      var lab = MultiClusterLab.open(paths);
      LabBuilder.createNetwork(paths, lab.topology(), lab.counters(), progress);
      builders.forEach((cluster, builder) -> builder.start(cluster, beforeInstall));
      started = progress.elapsed();
      builders.forEach((cluster, builder) -> builder.pods(cluster, timeout));
      done = true;
      return openClusters(); // Nodes that Helm installs get their fabric addresses only now.
    } catch (IOException failed) {
      throw new LabException("failed to write " + paths.clusterList(), failed);
    } finally {
      if (!done) {
        down();
      }
    }
  }

  /** Opens the lab, which must already be running. */
  public Lab open() {
    return Lab.open(paths);
  }

  /** Opens a lab with several clusters, which must already be running. */
  public MultiClusterLab openClusters() {
    return MultiClusterLab.open(paths);
  }

  /** Selects the network cuts to apply before the first node starts. */
  @FunctionalInterface
  public interface InitialCuts {
    Collection<NetworkPartition> of(LabTopology topology, LabFabricDescription fabric);
  }

  /**
   * Removes the lab, even if the current thread has been interrupted. The interrupt flag is
   * preserved.
   */
  public void down() {
    CtrlCCleanupHook.runCleanup(() -> Lab.down(paths));
  }

  /** Returns whether the named lab has been created. */
  public static boolean isUp(String lab) {
    return Files.exists(new LabPaths(lab).defaultFabric().fabric());
  }

  /** Returns the name of the lab to use without {@code --lab}, which SELVEDGE_LAB can set. */
  public static String defaultName() {
    var name = System.getenv("SELVEDGE_LAB");
    return name == null || name.isEmpty() ? DEFAULT : name;
  }

  /** Returns the control socket of the authority node in the named lab. */
  public static Path authoritySocket(String lab) {
    var paths = new LabPaths(lab).defaultFabric();
    return paths.socket(
        LabFabricDescription.readAuthority(paths.fabric())
            .orElseGet(() -> Lab.fabric(paths).authority()));
  }

  /**
   * Returns the control socket of a node in the named lab, or empty if there is no such lab or
   * node.
   */
  public static Optional<Path> socket(String lab, String node) {
    var paths = new LabPaths(lab).defaultFabric();
    return isUp(lab) && Lab.fabric(paths).members().containsKey(node)
        ? Optional.of(paths.socket(node))
        : Optional.empty();
  }

  /** Returns the configuration file of the authority node in the named lab. */
  public static Path authorityConfig(String lab) {
    var paths = new LabPaths(lab).defaultFabric();
    return paths.config(Lab.fabric(paths).authority());
  }

  /**
   * Returns the name of the lab's authority node, or empty if this process already runs in that
   * node's network namespace.
   */
  public static Optional<String> authorityIfOutside(String lab) {
    var paths = new LabPaths(lab).defaultFabric();
    return Optional.of(Lab.fabric(paths).authority())
        .filter(node -> !paths.netns(node).isCurrent());
  }

  /**
   * Deletes the file that marks this process as the lab's owner. While a running process owns the
   * lab, {@code selvedge lab down} does not remove it.
   */
  public void release() {
    try {
      Files.deleteIfExists(paths.owner());
    } catch (IOException e) {
      throw new LabException("failed to remove " + paths.owner() + ": " + e, e);
    }
  }

  /**
   * Returns whether any file or network namespace of this lab exists, even if the lab is only
   * partly built.
   */
  public boolean exists() {
    return Files.exists(paths.root()) || !Netns.startingWith(paths.namespacePrefix()).isEmpty();
  }

  public boolean isOwned() {
    return isOwned(paths);
  }

  /** Returns the time since {@link #up} started the nodes. */
  public Duration sinceStart() {
    return progress.elapsed().minus(started);
  }

  /** Returns whether another live process is building this lab or running the demo in it. */
  static boolean isOwned(LabPaths paths) {
    try {
      long pid = Long.parseLong(Files.readString(paths.owner()).strip());
      return pid != ProcessHandle.current().pid()
          && ProcessHandle.of(pid).filter(ProcessHandle::isAlive).isPresent();
    } catch (IOException | NumberFormatException e) {
      return false;
    }
  }
}
