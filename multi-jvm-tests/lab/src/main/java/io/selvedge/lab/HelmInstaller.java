// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.cli.support.ExitCode;
import io.selvedge.intent.IntentAssembler;
import io.selvedge.json.Json;
import io.selvedge.model.CloudPodNetworkSettings;
import io.selvedge.model.Intent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Installs Selvedge with Helm in a lab that has real kubelets, by running the installation commands
 * from the Helm guide.
 */
public final class HelmInstaller {
  /**
   * The installation commands from the Helm guide, written for the example fabric {@code beijing}
   * with the connector {@code cloud1}.
   */
  public static final String COMMANDS =
      """
      selvedge enroll root --to root
      selvedge enroll authority --fabric beijing --root root --to authority
      kubectl label node cloud1 node-role.kubernetes.io/connector=
      helm install selvedge deploy/chart --namespace selvedge --create-namespace --values values.yaml
      kubectl --namespace selvedge create secret generic authority --from-file=authority
      """;

  private static final String PRODUCTION = "deploy/chart/profiles/production.yaml";

  private final LabPaths paths;
  private final Lab lab;
  private final Path directory;

  HelmInstaller(LabPaths paths, Lab lab) {
    this.paths = paths;
    this.lab = lab;
    this.directory = paths.root().resolve("workstation");
  }

  /**
   * Runs the installation commands and applies the lab's Community and Cluster manifests. Does not
   * wait for any pod to start.
   */
  void run(ProgressPrinter progress) throws IOException {
    var fabric = OfflineLabEnroller.intent(paths).fabric();
    var connector = connector(fabric);
    linkTools();
    Files.writeString(
        directory.resolve("values.yaml"), Json.pretty(Map.of("cluster", values(fabric))));
    var kubernetes = LabKubernetes.of(paths, lab.fabric());
    kubernetes.runKubectl("label", "node", connector, IntentAssembler.CONNECTOR_LABEL + "-");
    var commands =
        connector.equals(lab.fabric().authority())
            ? COMMANDS
            : COMMANDS
                .replace("connector=", "connector=agent")
                .replace("--values", "--values " + PRODUCTION + " --values");
    for (var command :
        commands
            .replace("beijing", fabric.cluster())
            .replace("cloud1", connector)
            .lines()
            .toList()) {
      progress.print(command);
      ProcessRunner.runOrThrow(shellCommand(command), "");
    }
    kubernetes.apply(
        paths, kind -> !kind.equals("Fabric") && LabKubernetes.SELVEDGE_KINDS.contains(kind));
  }

  /**
   * Reads the fabric address of each running node and stores it in the lab's state. The addresses
   * are not known in advance because they depend on the order in which the nodes joined.
   */
  void recordFabricAddresses() {
    var fabric = lab.fabric();
    for (var member : lab.fabric().members().values()) {
      var status = lab.status(member.name());
      if (status != null) {
        fabric =
            fabric.with(
                new LabFabricDescription.Member(
                    member.name(),
                    member.roles(),
                    member.site(),
                    status.fabricAddress(),
                    member.communities()));
      }
    }
    fabric.write(paths.fabric());
  }

  List<String> shellCommand(String line) {
    if (!LabKubelets.isEnabled(paths)) {
      throw new LabException(
          ExitCode.NOT_FOUND,
          "this lab was not installed with Helm; create one that is with"
              + " 'selvedge lab up --kubelet'");
    }
    return paths
        .netns(lab.fabric().authority())
        .enter(
            List.of(
                "env",
                "--chdir=" + directory,
                "PATH=%s:%s".formatted(directory.resolve("bin"), System.getenv("PATH")),
                "KUBECONFIG=" + paths.kubernetes().resolve("admin.kubeconfig"),
                "bash",
                "-c",
                line));
  }

  private void linkTools() throws IOException {
    var checkout = LabKubernetes.checkout().toRealPath();
    var programs = LabKubernetes.programs(paths, "helm3", "helm4");
    var bin = Files.createDirectories(directory.resolve("bin"));
    Files.createSymbolicLink(directory.resolve("deploy"), checkout.resolve("deploy"));
    Files.createSymbolicLink(bin.resolve("selvedge"), checkout.resolve("selvedge"));
    Files.createSymbolicLink(bin.resolve("kubectl-selvedge"), checkout.resolve("selvedge"));
    for (var each : Map.of("kubectl", "kubectl", "helm", "helm4", "helm3", "helm3").entrySet()) {
      Files.createSymbolicLink(bin.resolve(each.getKey()), Path.of(programs.path(each.getValue())));
    }
  }

  /** Returns the connector that runs the authority, or else the first connector. */
  private String connector(Intent.FabricIntent fabric) {
    var authority = lab.fabric().authority();
    var connectors = fabric.connectors().keySet();
    return connectors.contains(authority) ? authority : connectors.iterator().next();
  }

  private Map<String, Object> values(Intent.FabricIntent fabric) {
    var connector = connector(fabric);
    var values = new LinkedHashMap<String, Object>();
    values.put("name", fabric.cluster());
    if (paths.isCluster() && !paths.equals(paths.whole().defaultFabric())) {
      values.put("role", "member");
    }
    values.put("connectorNode", connector);
    if (!connector.equals(lab.fabric().authority())) {
      values.put("authorityNode", lab.fabric().authority());
    }
    values.put(
        "connectorPublicAddresses",
        toStrings(fabric.connectors().getOrDefault(connector, List.of())));
    var more =
        fabric.connectors().entrySet().stream()
            .filter(each -> !each.getKey().equals(connector))
            .map(each ->
                Map.of("node", each.getKey(), "publicAddresses", toStrings(each.getValue())))
            .toList();
    if (!more.isEmpty()) {
      values.put("moreConnectors", more);
    }
    values.put("clusterCIDR", toStrings(fabric.clusterCidrs()));
    values.put("serviceClusterIPRange", toStrings(fabric.serviceCidrs()));
    values.put("fabricCIDR", lab.fabric().protectedCidrs().getLast().toString());
    values.put("apiServer", "127.0.0.1:" + LabKubernetes.PORT);
    for (var pool : fabric.podPools()) {
      var family = pool.cidr().isV6() ? "6" : "";
      values.put("edgePodCIDR" + family, pool.cidr().toString());
      values.put("edgeCIDRMaskSize" + family, pool.maskSize());
    }
    var cloud = fabric.cloud();
    if (cloud != null && cloud.cni() != CloudPodNetworkSettings.Cni.SELVEDGE) {
      values.put("cniType", cloud.cni().name().toLowerCase(Locale.ROOT));
    }
    return values;
  }

  private static List<String> toStrings(Collection<?> values) {
    return values.stream().map(Object::toString).toList();
  }
}
