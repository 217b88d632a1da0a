// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.enrollment.AuthorityDirectory;
import io.selvedge.enrollment.InvitationIssuer;
import io.selvedge.enrollment.NodeEnrollmentAdmin;
import io.selvedge.enrollment.OfflineNodeGrantIssuer;
import io.selvedge.intent.manifest.UnvalidatedManifestObject;
import io.selvedge.lab.kubernetes.ControlPlaneCommands;
import io.selvedge.lab.kubernetes.ControlPlaneFiles;
import io.selvedge.lab.kubernetes.KubernetesBinaries;
import io.selvedge.model.Cidr;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the Kubernetes API server and etcd of a lab in the network namespace of the authority node.
 * Like all processes in the lab's namespaces, they are killed when the lab is removed.
 */
final class LabKubernetes {
  static final int PORT = 6443;
  private static final int ETCD_PORT = 2379;
  private static final Duration START_TIMEOUT = Duration.ofMinutes(1);
  private static final Cidr DEFAULT_CLUSTER_CIDR = Cidr.parse("10.244.0.0/16");
  private static final Cidr DEFAULT_SERVICE_CIDR = Cidr.parse("10.96.0.0/16");

  /** The custom resource kinds that the Selvedge Helm chart installs. */
  static final Set<String> SELVEDGE_KINDS = Set.of("Fabric", "Community", "Cluster");

  private final ControlPlaneCommands commands;
  private final Netns netns;
  private final Path ranges;
  private final LabPaths paths;

  private LabKubernetes(LabPaths paths, String node) {
    this.commands =
        new ControlPlaneCommands(
            programs(paths), new ControlPlaneFiles(paths.kubernetes(), PORT), ETCD_PORT);
    this.netns = paths.netns(node);
    this.paths = paths;
    this.ranges = paths.kubernetes().resolve("service-cidrs");
  }

  /**
   * Returns the Kubernetes control plane of a lab.
   *
   * @throws LabException if the lab was created without Kubernetes
   */
  static LabKubernetes of(LabPaths paths, LabFabricDescription fabric) {
    if (Files.notExists(paths.kubernetes())) {
      throw new LabException(
          ExitCode.NOT_FOUND,
          ("lab '%s' has no Kubernetes API server and reads its manifests"
                  + " from %s; create a lab that has one with 'selvedge lab up"
                  + " --kubernetes'")
              .formatted(paths.lab(), paths.intent()));
    }
    return new LabKubernetes(paths, fabric.authority());
  }

  /**
   * Starts the API server, applies the lab's manifests, and creates credentials for the authority
   * node.
   *
   * @param bare whether to leave Selvedge uninstalled and apply only the manifests that do not use
   *     its custom resources
   */
  static void up(LabPaths paths, String node, boolean bare) {
    try {
      ControlPlaneFiles.create(paths.kubernetes(), PORT);
      var kubernetes = new LabKubernetes(paths, node);
      var ranges = OfflineLabEnroller.intent(paths).fabric().serviceCidrs();
      var serviceCidr = replacement(DEFAULT_SERVICE_CIDR, ranges);
      if (!ranges.isEmpty() && ranges.first().isV6() != ranges.last().isV6()) {
        Files.writeString(kubernetes.ranges, ranges.first() + "," + ranges.last());
      } else if (serviceCidr != null) {
        Files.writeString(kubernetes.ranges, serviceCidr.toString());
      }
      kubernetes.start();
      kubernetes.initialize(paths);
      if (bare) {
        kubernetes.apply(paths, kind -> !SELVEDGE_KINDS.contains(kind));
      } else {
        kubernetes.installSelvedge(paths);
      }
    } catch (IOException failed) {
      throw new LabException("failed to start Kubernetes: " + failed.getMessage(), failed);
    }
  }

  /**
   * Starts or restarts the API server and etcd. Returns immediately; the API server responds within
   * seconds.
   */
  void start() throws IOException {
    start(commands.etcd());
    var server = commands.apiServer();
    server.add("--bind-address=0.0.0.0"); // The kubelets connect from other lab hosts. The port
    // is reachable only inside the lab's network.
    if (Files.exists(ranges)) {
      server.add("--service-cluster-ip-range=" + Files.readString(ranges));
    }
    start(server);
  }

  /**
   * Configures the operator to deploy the nodes as pods, as in a real installation. Deletes the
   * pre-generated credentials of all nodes except the authority node, so that each agent must join
   * with its service account token.
   */
  void enableOperator(LabPaths paths, Lab lab) throws IOException {
    prepareForKubelets(lab);
    runKubectl("apply", "-f", checkout().resolve("deploy/chart/operator").toString());
    runKubectl(
        "patch",
        runKubectl("get", "fabrics", "-o", "name").strip(),
        "--type=merge",
        "-p",
        "spec: { workloads: { image: selvedge-edge } }");
    for (var node : lab.fabric().members().keySet()) {
      if (!node.equals(lab.fabric().authority())) {
        Lab.delete(paths.enrollment(node));
      }
    }
    var connectors = OfflineLabEnroller.intent(paths).fabric().connectors().keySet();
    if (!connectors.contains(lab.fabric().authority())) {
      letConnectorsJoin(lab, connectors);
    }
  }

  /**
   * Makes the operator deploy the connectors, as in the chart's production profile. Their
   * pre-generated keys are revoked first, because a token cannot replace a connector's keys.
   */
  private void letConnectorsJoin(Lab lab, Set<String> connectors) throws IOException {
    var authority = lab.fabric().authority();
    Files.writeString(
        paths.config(authority),
        "selvedge.node.authority.tokens.private-address = \"%s\"%n"
            .formatted(lab.host(authority).address()),
        StandardOpenOption.APPEND);
    var enrollment =
        new NodeEnrollmentAdmin(
            new AuthorityDirectory(paths.authority(authority)),
            paths.intent(),
            new OfflineNodeGrantIssuer(paths.journal(authority), new TreeSet<>()));
    for (var connector : connectors) {
      var _ = enrollment.revoke(connector);
      new InvitationIssuer(enrollment, List.of()).readmit(connector, Instant.now());
    }
  }

  void prepareForKubelets(Lab lab) throws IOException {
    startControllers();
    for (var node : lab.fabric().members().keySet()) {
      commands.cluster().writeKubelet(node, lab.host(lab.fabric().authority()).address());
    }
  }

  /**
   * Waits until each kubelet has reported its capacity. A condition would prove nothing, because
   * the node lifecycle controller also writes conditions for a kubelet that has not started.
   */
  void awaitKubelets() {
    runKubectl("wait", "nodes", "--all", "--for=jsonpath={.status.capacity.pods}", "--timeout=3m");
  }

  void awaitOperator(Duration timeout) {
    runKubectl(
        "wait",
        "configmap/operator",
        "--namespace=selvedge",
        "--for=jsonpath={.data.phase}=COMPLETE",
        "--timeout=%ds".formatted(timeout.toSeconds()));
  }

  private void startControllers() throws IOException {
    var controllers = commands.controllers(/* nodeLifecycle= */ true);
    // The controller manager exits if the pod CIDR of a Node is outside its cluster CIDR.
    var podCidrs = OfflineLabEnroller.intent(paths).fabric().clusterCidrs();
    var range = replacement(DEFAULT_CLUSTER_CIDR, podCidrs);
    if (range != null) {
      controllers.add("--cluster-cidr=" + range);
    }
    start(controllers);
    start(commands.scheduler());
    var getServiceAccount = kubectl(List.of("get", "serviceaccount", "default"));
    if (!Await.until(START_TIMEOUT, () -> ProcessRunner.run(getServiceAccount, "").code() == 0)) {
      ProcessRunner.runOrThrow(getServiceAccount, "");
    }
  }

  /**
   * Returns the fabric's first IPv4 CIDR if the fabric does not use the control plane's default
   * CIDR, and otherwise null.
   */
  private static @Nullable Cidr replacement(Cidr defaultCidr, Collection<Cidr> cidrs) {
    return cidrs.stream().anyMatch(defaultCidr::overlaps)
        ? null
        : cidrs.stream().filter(cidr -> !cidr.isV6()).findFirst().orElse(null);
  }

  /** Kills the API server and etcd to simulate a crash. The data in etcd is preserved. */
  void kill() throws IOException {
    for (var command : List.of(commands.apiServer(), commands.etcd())) {
      long pid = Long.parseLong(Files.readString(file(command, ".pid")));
      ProcessHandle.of(pid)
          .filter(running -> running.info().command().equals(Optional.of(command.getFirst())))
          .ifPresent(ProcessHandle::destroyForcibly);
    }
  }

  /** Returns the command line that runs kubectl as cluster administrator. */
  List<String> kubectl(List<String> arguments) {
    return netns.enter(commands.kubectl(arguments));
  }

  private void initialize(LabPaths paths) {
    var ready = kubectl(List.of("get", "--raw", "/readyz"));
    if (!Await.until(START_TIMEOUT, () -> ProcessRunner.run(ready, "").code() == 0)) {
      ProcessRunner.runOrThrow(ready, "");
    }
    if (hasCalico(paths)) {
      var calico = checkout().resolve("multi-jvm-tests/kubernetes/calico.yaml").toString();
      runKubectl("apply", "-f", calico);
      runKubectl("wait", "--for=condition=Established", "-f", calico);
    }
  }

  private static boolean hasCalico(LabPaths paths) {
    return !LabManifests.read(paths.intent()).names("IPPool").isEmpty();
  }

  /**
   * Applies each of the lab's manifest files in which all objects have a kind that the predicate
   * accepts.
   */
  void apply(LabPaths paths, Predicate<String> kinds) {
    LabManifests.read(paths.intent())
        .files()
        .forEach((file, objects) -> {
          if (objects.stream().map(UnvalidatedManifestObject::kind).allMatch(kinds)) {
            runKubectl("apply", "-f", file.toString());
          }
        });
  }

  private void installSelvedge(LabPaths paths) throws IOException {
    var deploy = checkout().resolve("deploy/chart");
    runKubectl("apply", "-f", deploy.resolve("crds").toString());
    runKubectl("apply", "-f", deploy.resolve("mcs").toString());
    runKubectl("apply", "-f", deploy.resolve("rbac").toString());
    if (hasCalico(paths)) {
      runKubectl("apply", "-f", deploy.resolve("operator/calico.yaml").toString());
    }
    runKubectl("wait", "--for=condition=Established", "crd", "--all");
    runKubectl("apply", "-f", deploy.resolve("admission").toString());
    runKubectl("apply", "-f", paths.intent().toString());
    var durationFlag = "--duration=%dh".formatted(Duration.ofDays(365).toHours());
    var token = runKubectl("create", "token", "cloud", "--namespace=selvedge", durationFlag);
    commands.cluster().writeBearer(LabPaths.CLOUD_USER, token.strip());
  }

  String runKubectl(String... arguments) {
    return ProcessRunner.runOrThrow(kubectl(List.of(arguments)), "");
  }

  private void start(List<String> command) throws IOException {
    var detached = new ArrayList<>(List.of("setsid"));
    detached.addAll(command);
    var log = file(command, ".log");
    var process =
        new ProcessBuilder(netns.enter(detached))
            .directory(commands.cluster().directory().toFile())
            .redirectInput(new File("/dev/null"))
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .redirectErrorStream(true)
            .start();
    Files.writeString(file(command, ".pid"), Long.toString(process.pid()));
  }

  private Path file(List<String> command, String suffix) {
    return commands.cluster().path(Path.of(command.getFirst()).getFileName() + suffix);
  }

  /**
   * Returns the binaries of a running lab. The lab remembers where it first found them, so that
   * later commands use the same binaries, whatever their environment variables are.
   */
  static KubernetesBinaries programs(LabPaths paths, String... extraPrograms) {
    var name = Stream.concat(Stream.of("binaries"), Stream.of(extraPrograms)).toList();
    var file = paths.kubernetes().resolve(String.join("-", name));
    try {
      if (Files.notExists(file)) {
        Files.writeString(file, findPrograms(extraPrograms).directory().toString());
      }
      return new KubernetesBinaries(Path.of(Files.readString(file)));
    } catch (IOException failed) {
      throw new LabException("failed to access " + file, failed);
    }
  }

  static KubernetesBinaries findPrograms(String... extraPrograms) {
    try {
      return KubernetesBinaries.find(checkout(), extraPrograms);
    } catch (IOException | KubernetesBinaries.Unavailable e) {
      throw new LabException("cannot run Kubernetes: " + e.getMessage(), e);
    }
  }

  static Path checkout() {
    var dist = LabNodeProcess.dist();
    return dist == null ? Path.of("../..") : dist.resolve("../..");
  }
}
