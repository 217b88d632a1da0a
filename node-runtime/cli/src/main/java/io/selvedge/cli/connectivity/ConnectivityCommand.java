// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.connectivity;

import io.selvedge.cli.kube.AgentPodClient;
import io.selvedge.cli.kube.KubernetesOptions;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandGroup;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.cli.support.DurationArgument;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.intent.KubeObjects;
import io.selvedge.kube.client.KubeApiClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code selvedge connectivity}, which groups the tests of a cluster's network. */
@Command(
    name = "connectivity",
    description = "Test the network of a Kubernetes cluster with real pods.",
    footer = "  selvedge connectivity test",
    subcommands = ConnectivityCommand.RunTest.class)
public final class ConnectivityCommand extends CommandGroup {
  /** Implements {@code selvedge connectivity test}. */
  @Command(
      name = "test",
      description = {
        "Start test pods and check every kind of path that exists in the cluster.",
        "Checks pod to pod traffic, Services, DNS, the MTU, isolation and network policies."
            + " The pods run in a temporary namespace, which is deleted afterwards.",
        "With -o wide, also lists the kinds of path that were not tested, and why.",
        "Exits with 1 if a check fails or if no check applies."
      },
      footer = {
        "  selvedge connectivity test",
        "  selvedge connectivity test --nodes cloud1,edge7 --test pod,mtu",
        "  selvedge connectivity test --remote-context shanghai --junit-file report.xml"
      })
  static final class RunTest extends CliCommand {
    private static final Duration MAX_TIMEOUT = Duration.ofDays(1);
    @Mixin private KubernetesOptions cluster;
    @Mixin private OutputOption output;

    @Option(
        names = "--test",
        paramLabel = "TEST",
        split = ",",
        description = "Run only these tests: pod, service, dns, mtu, isolation or policy.")
    private List<String> tests = new ArrayList<>();

    @Option(
        names = "--nodes",
        paramLabel = "NODE",
        split = ",",
        description = "Test each of these nodes, and use no other nodes of the cluster.")
    private List<String> nodes = new ArrayList<>();

    @Option(
        names = "--remote-context",
        paramLabel = "NAME",
        description =
            "Kubeconfig context of another cluster in the cluster set. Also tests the pods between"
                + " the two clusters.")
    private @Nullable String remoteContext;

    @Option(
        names = "--image",
        paramLabel = "IMAGE",
        description =
            "The selvedge-edge image for the test pods (default: the image of Selvedge's pod on"
                + " each node).")
    private @Nullable String image;

    @Option(
        names = "--timeout",
        paramLabel = "TIME",
        converter = DurationArgument.TimeoutConverter.class,
        description = "Fail the checks that have not finished after this time (default: 10m).")
    private Duration timeout = Duration.ofMinutes(10);

    @Option(
        names = "--junit-file",
        paramLabel = "FILE",
        description = "Also write the results to this file as JUnit XML.")
    private @Nullable Path junitFile;

    @Mixin private DryRunOption dryRunOption;

    @Override
    public Integer call() throws IOException {
      boolean dryRun = dryRunOption.isSet();
      var selected = ConnectivityTestKind.parse(tests);
      if (timeout.isZero() || timeout.compareTo(MAX_TIMEOUT) > 0) {
        throw CommandException.usage("--timeout must be between 1s and 1d");
      }
      if (junitFile != null) {
        if (dryRun) {
          throw CommandException.usage("use either --dry-run or --junit-file, not both");
        }
        // Fail early if the file is not writable, and never leave an earlier result in it.
        Files.writeString(junitFile, "");
      }
      long start = System.nanoTime();
      try (var local = cluster.connect();
          var remote =
              remoteContext == null ? null : cluster.withContext(remoteContext).connect()) {
        var own = inspect(local, false);
        var other = remote == null ? null : inspect(remote, true);
        var plan =
            ConnectivityPlanner.plan(
                own.facts(), other == null ? null : other.facts(), selected, new TreeSet<>(nodes));
        var targets = other == null ? List.of(own) : List.of(own, other);
        var results =
            dryRun
                ? plan.preview()
                : new ConnectivityTestRunner(
                        plan, targets, timeout, System::nanoTime, this::printNotice)
                    .run();
        var program = new ArrayList<>(cluster.arguments());
        program.addFirst(KubernetesOptions.program());
        var report =
            new ConnectivityReportFormatter(
                results,
                nodes.isEmpty() ? own.facts().unavailable() : Map.of(),
                String.join(" ", program),
                Duration.ofNanos(System.nanoTime() - start));
        output.print(out(), report::text, report::document);
        if (junitFile != null) {
          Files.writeString(junitFile, report.junit());
        }
        return (dryRun || report.passed() ? ExitCode.DONE : ExitCode.FAILED).code();
      }
    }

    private ConnectivityTestRunner.TargetCluster inspect(KubeApiClient client, boolean remote)
        throws IOException {
      var agents = new AgentPodClient(client);
      var fabric = agents.fabric();
      printNotice("reading the topology of " + KubeObjects.name(fabric));
      var status = agents.selvedge(agents.authority(), "status", "-o", "json");
      if (status.exitCode() != 0) {
        throw new CommandException(
            ExitCode.UNREACHABLE,
            "failed to read the topology from the authority: " + status.err().strip());
      }
      var objects = client.list("/api/v1/nodes");
      var images = new HashMap<String, String>();
      for (var pod : agents.all()) {
        if (pod.isRunning() || !images.containsKey(pod.node())) {
          images.put(pod.node(), pod.json().at("/spec/containers/0/image").asText());
        }
      }
      return new ConnectivityTestRunner.TargetCluster(
          client,
          ConnectivityTestInputs.of(
              KubeApiClient.JSON.readTree(status.out()), fabric, objects, images, image, remote));
    }
  }
}
