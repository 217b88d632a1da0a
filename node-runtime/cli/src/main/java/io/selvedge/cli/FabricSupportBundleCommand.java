// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.kube.AgentPodClient;
import io.selvedge.cli.kube.AtomicPrivateFileWriter;
import io.selvedge.cli.kube.FabricSupportBundle;
import io.selvedge.cli.kube.KubernetesOptions;
import io.selvedge.cli.kube.KubernetesSupportCollector;
import io.selvedge.cli.node.NodeSocketClient;
import io.selvedge.cli.node.SupportBundleCommand;
import io.selvedge.cli.support.CliCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.DurationArgument;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.node.diagnostics.SupportBundleTransfer;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code selvedge support-bundle} in the full command line, which can also collect a
 * whole Kubernetes cluster or lab. The command of an edge is {@link SupportBundleCommand}.
 */
@Command(
    name = "support-bundle",
    description = {
      "Collect diagnostic data from a node or a whole cluster in a zip file.",
      "For a node, the file has its status, configuration, logs, routes, firewall rules and"
          + " tunnels. For a cluster, it has this data of every reachable node, and the"
          + " Kubernetes objects, events, pod logs and the authority's status.",
      "The file contains IP addresses and names, but no keys, passwords, tokens or invitations."
    },
    footer = {
      "  selvedge support-bundle --to edge1.zip",
      "  selvedge support-bundle --context prod --to prod.zip"
    })
final class FabricSupportBundleCommand extends CliCommand {
  private static final int MAX_LISTED_FAILURES = 10;
  @Mixin private LabSelectionOptions lab = Selvedge.extension().labSelector();
  @Mixin private KubernetesOptions cluster;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "Collect only the node on this host that has this configuration file.")
  private @Nullable Path config;

  @Option(
      names = "--node",
      paramLabel = "NODE",
      description =
          "Collect only this node. A cloud node collects another node through its tunnel.")
  private @Nullable String node;

  @Option(
      names = "--to",
      required = true,
      paramLabel = "FILE",
      description = "Zip file to write, or '-' for standard output.")
  private String to = "";

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      defaultValue = "5m",
      converter = DurationArgument.TimeoutConverter.class,
      description =
          "Time after which the remaining nodes of a cluster are skipped"
              + " (default: ${DEFAULT-VALUE}).")
  private Duration timeout = Duration.ZERO;

  private final List<String> notes = new ArrayList<>();

  @Override
  public Integer call() throws IOException {
    if (to.equals("-")) {
      collect(System.out);
    } else {
      var _ = AtomicPrivateFileWriter.replace(Path.of(to), this::collect);
    }
    notes.add(
        "the bundle contains the IP addresses and node names of this fabric: review it"
            + " before you share it");
    CommandResultPrinter.print(
        err(),
        to.equals("-")
            ? "wrote a support bundle"
            : "wrote a support bundle of %d kB to %s".formatted(Files.size(Path.of(to)) / 1000, to),
        notes);
    return ExitCode.DONE.code();
  }

  private int collect(OutputStream out) throws IOException {
    boolean implicit = config == null && !lab.isGiven() && !cluster.isGiven();
    if (config != null || (implicit && Files.exists(NodeSettings.DEFAULT_FILE))) {
      var file = Objects.requireNonNullElse(config, NodeSettings.DEFAULT_FILE);
      var settings = NodeSettings.load(file);
      out.write(
          node == null || node.equals(settings.name())
              ? localBundle(file, notes)
              : SupportBundleTransfer.download(
                  uri -> NodeSocketClient.line(settings.socket(), "GET " + uri), node));
    } else if (lab.isGiven() || (implicit && lab.isRunning())) {
      collectLab(out);
    } else {
      try (var client = cluster.connect()) {
        var sources = new KubernetesSupportCollector(client);
        if (node != null) {
          out.write(sources.nodeBundle(new AgentPodClient(client).onNode(node)));
        } else {
          var bundle = new FabricSupportBundle();
          sources.addTo(bundle);
          write(bundle, out);
        }
      }
    }
    out.flush();
    return ExitCode.DONE.code();
  }

  private void collectLab(OutputStream out) throws IOException {
    var configs = lab.nodeConfigs();
    if (node != null) {
      var file = configs.get(node);
      if (file == null) {
        throw CommandException.notFound(
            "the lab has no node named %s; to list the nodes, run 'selvedge get nodes'"
                .formatted(node));
      }
      out.write(localBundle(file, notes));
      return;
    }
    var bundle = new FabricSupportBundle();
    var authority = lab.config().orElseThrow();
    for (var command : KubernetesSupportCollector.AUTHORITY_COMMANDS) {
      bundle.addText(
          KubernetesSupportCollector.fileOf(command), () -> outputOf(command, authority));
    }
    configs.forEach(
        (name, file) -> bundle.addNode(name, () -> localBundle(file, new ArrayList<>())));
    write(bundle, out);
  }

  private static byte[] outputOf(String command, Path config) {
    var arguments =
        Stream.concat(Stream.of(command.split(" ", -1)), Stream.of("--config=" + config))
            .toArray(String[]::new);
    var text = new StringWriter();
    var writer = new PrintWriter(text);
    Selvedge.commandLine(arguments).setOut(writer).setErr(writer).execute(arguments);
    return text.toString().getBytes(StandardCharsets.UTF_8);
  }

  private byte[] localBundle(Path file, List<String> problems) throws IOException {
    var missing = new ArrayList<String>();
    var zip =
        SupportBundleCommand.collect(
            NodeSettings.load(file), lab.networkPrefix(file), lab.log(file), missing);
    if (!missing.isEmpty()) {
      problems.add("could not collect: " + String.join(", ", missing));
    }
    return zip;
  }

  private void write(FabricSupportBundle bundle, OutputStream out) throws IOException {
    var failures = bundle.write(out, timeout);
    // Nodes come first, because they usually explain why logs are missing.
    var names = new ArrayList<>(failures.keySet());
    names.sort(Comparator.comparing(name -> !name.startsWith("nodes/")));
    names.stream()
        .limit(MAX_LISTED_FAILURES)
        .forEach(name -> notes.add("could not collect %s: %s".formatted(name, failures.get(name))));
    if (names.size() > MAX_LISTED_FAILURES) {
      notes.add("not-collected.txt lists all %d missing parts".formatted(names.size()));
    }
    if (names.stream().anyMatch(name -> name.startsWith("nodes/"))) {
      notes.add("for a missing node, run 'selvedge support-bundle --to FILE' on its host");
    }
  }
}
