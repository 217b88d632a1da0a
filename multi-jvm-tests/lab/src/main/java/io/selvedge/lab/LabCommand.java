// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.apply.ManifestRollout;
import io.selvedge.apply.ManifestRolloutObserver;
import io.selvedge.apply.ProposedManifestChange;
import io.selvedge.cli.support.CommandGroup;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.DurationArgument;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/**
 * Implements {@code selvedge lab} and its subcommands, which manage a test fabric on the local
 * host. Requires root.
 */
@Command(
    name = "lab",
    subcommands = {
      LabPodCommand.class,
      LabFaultCommands.Restart.class,
      LabFaultCommands.Reboot.class,
      LabFaultCommands.Shape.class,
      LabFaultCommands.Kubelet.class
    },
    description = "Run a test fabric in network namespaces on this host. Requires root.",
    footer = {
      "  selvedge lab up -f examples/demo",
      "  selvedge lab cut edge1",
      "  selvedge lab status",
      "  selvedge lab down"
    })
public final class LabCommand extends CommandGroup {
  private static final Duration START_TIMEOUT = Duration.ofMinutes(1);

  @Option(
      names = "--lab",
      scope = ScopeType.INHERIT,
      paramLabel = "NAME",
      defaultValue = "${env:SELVEDGE_LAB:-" + LabLifecycleManager.DEFAULT + "}",
      description =
          "Name of the lab, or LAB-CLUSTER for one of its clusters. Several labs can"
              + " run at the same time (default: SELVEDGE_LAB, or lab).")
  private String name = LabLifecycleManager.DEFAULT;

  @Command(
      description = "Create a lab from manifests and one Lab document, and start its nodes.",
      footer = {
        "  selvedge lab up -f examples/demo",
        "  selvedge lab up -f examples/demo --kubernetes",
        "  selvedge lab up -f examples/multi-cluster"
      })
  int up(
      @Option(
              names = "-f",
              required = true,
              paramLabel = "PATH",
              description = "Directory that contains the manifests and the Lab document.")
          Path path,
      @Option(
              names = "--kubernetes",
              description = {
                "Store the manifests in a Kubernetes API server,"
                    + " and let the operator deploy the nodes.",
                "The first run installs the API server with micromamba."
              })
          boolean kubernetes,
      @Option(
              names = "--no-operator",
              description =
                  "With --kubernetes, start the nodes as plain host"
                      + " processes and use the API server only to store"
                      + " the manifests.")
          boolean noOperator,
      @Option(
              names = "--kubelet",
              description = {
                "Like --kubernetes, but run a real kubelet and" + " containerd on each node.",
                "Helm installs the chart with the real images, and"
                    + " the kubelets also run the lab's pods."
              })
          boolean kubelet,
      @Option(
              names = "--no-join",
              description =
                  "In a lab with several clusters, do not join the members to" + " the host.")
          boolean noJoin,
      @Option(
              names = "--tunnels-only",
              description =
                  "Return as soon as all nodes are healthy, even if they do not"
                      + " answer the queries of 'doctor' and 'why-not' yet.")
          boolean tunnelsOnly,
      @Option(
              names = "--timeout",
              defaultValue = "90s",
              paramLabel = "TIME",
              converter = DurationArgument.TimeoutConverter.class,
              description =
                  "Time to wait for all nodes to become healthy" + " (default: ${DEFAULT-VALUE}).")
          Duration timeout) {
    var progress = new ProgressPrinter(System.out);
    var session = LabLifecycleManager.of(name, progress);
    if (kubelet) {
      session.withKubelets();
    } else if (kubernetes && noOperator) {
      session.withKubernetes();
    } else if (kubernetes) {
      session.withOperator();
    }
    Consumer<Lab> whenHealthy = tunnelsOnly ? _ -> {} : lab -> awaitQueries(lab, timeout, progress);
    if (MultiClusterManifest.isIn(path)) {
      return upClusters(session, path, !noJoin, timeout, progress, whenHealthy);
    }
    if (noJoin) {
      throw new LabException(
          ExitCode.USAGE,
          "--no-join needs a lab with several clusters, such as examples/multi-cluster,"
              + " but %s describes one cluster".formatted(path));
    }
    try (var _ = new CtrlCCleanupHook()) {
      var lab = session.up(path, (_, _) -> List.of(), timeout);
      boolean healthy = awaitHealthy(lab, session, timeout, whenHealthy);
      session.release();
      progress.printRaw(lab.snapshot().table());
      if (!healthy) {
        throw new LabException(
            ("%s%nnot all nodes are healthy after %d s. The lab is still"
                    + " running and may just need more time on a busy host. Run"
                    + " 'selvedge doctor' for details.")
                .formatted(LabBuilder.unhealthyNodeLogs(lab), timeout.toSeconds()));
      }
      LabWebConsoleForwarder.printLink(name, spec.commandLine().getOut());
      return printSummary(
          "the lab is ready: all pods that are allowed to communicate can" + " reach each other",
          "to ping from a pod: selvedge lab exec POD -- ping ADDRESS",
          "to disconnect a node from the network: selvedge lab cut NODE",
          "to show a node's events and their causes: selvedge history NODE",
          "to remove the lab: selvedge lab down");
    }
  }

  private int upClusters(
      LabLifecycleManager session,
      Path path,
      boolean join,
      Duration timeout,
      ProgressPrinter progress,
      Consumer<Lab> whenHealthy) {
    try (var _ = new CtrlCCleanupHook()) {
      var lab = session.upClusters(path, timeout);
      try {
        lab.awaitHealthy(timeout);
        if (join) {
          for (var member : lab.members()) {
            progress.named(member).print(lab.join(member, timeout));
          }
          lab.awaitConnected(timeout);
        }
        whenHealthy.accept(lab.host());
        lab.members().stream().map(lab::cluster).forEach(whenHealthy);
      } catch (LabException failed) {
        if (Thread.currentThread().isInterrupted()) {
          session.down();
          throw failed;
        }
        throw new LabException(
            ("%s%nThe lab is still running. Inspect it with 'selvedge doctor --lab"
                    + " %s-CLUSTER', or remove it with 'selvedge lab down"
                    + " --lab %2$s'.")
                .formatted(failed.getMessage(), name),
            failed);
      }
      session.release();
      progress.printRaw(lab.table());
      LabWebConsoleForwarder.printLink(name, spec.commandLine().getOut());
      return printSummary(
          join
              ? "the lab is ready: the members have joined, and the pods of each"
                  + " shared Community can reach each other"
              : "the lab is ready: its clusters run, and have not joined",
          "to select a cluster in any command: --lab %s-CLUSTER (default: the host)"
              .formatted(name),
          join
              ? "to list the clusters: selvedge cluster list"
              : "to invite a member: selvedge cluster invite " + lab.members().getFirst(),
          "to disconnect a cluster from the others: selvedge lab cut CLUSTER",
          "to remove the lab: selvedge lab down");
    }
  }

  private static void awaitQueries(Lab lab, Duration timeout, ProgressPrinter progress) {
    if (!Await.until(
        timeout,
        () ->
            lab.statuses().values().stream()
                .allMatch(each -> each != null && each.answersQueries()))) {
      progress.print("some nodes do not answer the queries of 'doctor' and 'why-not' yet");
    }
  }

  /** Waits until all nodes are healthy, and removes the lab if the wait is interrupted. */
  private static boolean awaitHealthy(
      Lab lab, LabLifecycleManager session, Duration timeout, Consumer<Lab> whenHealthy) {
    boolean waited = false;
    try {
      boolean healthy = lab.awaitHealthy(timeout);
      if (healthy) {
        whenHealthy.accept(lab);
      }
      waited = true;
      return healthy;
    } finally {
      if (!waited) {
        session.down();
      }
    }
  }

  @Command(
      description =
          "Show node status, pod addresses, network cuts and the number"
              + " of clear-text packets seen.",
      footer = {"  selvedge lab status", "  selvedge lab status --lab demo -o json"})
  int status(@Mixin OutputOption output) {
    if (!paths().clusters().isEmpty()) {
      var lab = MultiClusterLab.open(paths());
      output.print(spec.commandLine().getOut(), lab::table, lab::document);
      return ExitCode.DONE.code();
    }
    var status = lab().snapshot();
    output.print(spec.commandLine().getOut(), status::table, status::document);
    return ExitCode.DONE.code();
  }

  @Command(
      description = {
        "Run a command in the network namespace of a node or pod, or on a booted host.",
        "Exits with the exit code of the command."
      },
      footer = "  selvedge lab exec edge1 -- ip route")
  int exec(
      @Parameters(index = "0", paramLabel = "NAME", description = "Name of the node or pod.")
          String target,
      @Parameters(
              index = "1..*",
              arity = "1..*",
              paramLabel = "-- COMMAND",
              description = "Command to run, with its arguments.")
          List<String> command)
      throws IOException, InterruptedException {
    var netns = lab().netns(target);
    return new ProcessBuilder(netns.command(command)).inheritIO().start().waitFor();
  }

  @Command(
      description = {
        "Run kubectl against the API server of a lab created with --kubernetes.",
        "Exits with the exit code of kubectl."
      },
      footer = {
        "  selvedge lab kubectl -- get communities",
        "  selvedge lab kubectl -- apply -f community.yaml"
      })
  int kubectl(
      @Parameters(
              arity = "1..*",
              paramLabel = "-- ARGUMENT",
              description = "Arguments to pass to kubectl.")
          List<String> arguments)
      throws IOException, InterruptedException {
    return new ProcessBuilder(lab().kubectl(arguments)).inheritIO().start().waitFor();
  }

  @Command(
      description = {
        "Run a bash command with kubectl, helm and the kubectl plugin set"
            + " up for a lab created with --kubelet.",
        "Exits with the exit code of the command."
      },
      footer = {
        "  selvedge lab shell 'kubectl selvedge status'",
        "  selvedge lab shell 'helm -n selvedge history selvedge'"
      })
  int shell(
      @Parameters(
              paramLabel = "LINE",
              description =
                  "Bash command line. It runs in the directory that"
                      + " contains the lab's values.yaml.")
          String line)
      throws IOException, InterruptedException {
    return new ProcessBuilder(lab().shellCommand(line)).inheritIO().start().waitFor();
  }

  @Command(
      description = {
        "Apply manifests to the lab and wait until the nodes have applied" + " the change.",
        "If the authority rejects the change, the previous manifests are restored."
      },
      footer = {
        "  selvedge lab apply -f community.yaml",
        "  selvedge lab apply --delete community.yaml"
      })
  int apply(
      @Option(
              names = "-f",
              paramLabel = "PATH",
              description = "Manifest file or directory to apply.")
          @Nullable Path path,
      @Option(
              names = "--delete",
              paramLabel = "NAME",
              description = "Delete a previously applied file.")
          @Nullable String delete,
      @Option(
              names = "--timeout",
              defaultValue = "60s",
              paramLabel = "TIME",
              converter = DurationArgument.TimeoutConverter.class,
              description =
                  "Time to wait for the nodes, or 0 to not wait" + " (default: ${DEFAULT-VALUE}).")
          Duration timeout)
      throws IOException, InterruptedException {
    var lab = lab();
    if (path != null) {
      lab.checkManifests(path);
    }
    var location = lab.manifests();
    var change = ProposedManifestChange.of(location, path, delete);
    var outcome =
        new ManifestRollout(
                ManifestRolloutObserver.on(location.socket()), timeout, spec.commandLine().getErr())
            .apply(change);
    var next = new ArrayList<>(change.edits());
    next.addAll(change.notes());
    next.addAll(outcome.problems());
    return printSummary(outcome.message(), next.toArray(String[]::new));
  }

  @Command(
      description = {
        "Add an edge node to the running lab.",
        "Like a real host, the node is declared and invited, joins with its"
            + " own keys, and starts. It gets one pod, named NODE-a."
      },
      footer = "  selvedge lab add edge5 --site plant-a --community line-1")
  int add(
      @Parameters(paramLabel = "NODE", description = "Name of the new node.") String node,
      @Option(
              names = "--site",
              required = true,
              paramLabel = "SITE",
              description = "Site whose LAN the node is attached to.")
          String site,
      @Option(
              names = "--community",
              paramLabel = "NAME",
              description = "Community to add the node to. Can be repeated.")
          @Nullable List<String> communities,
      @Option(
              names = "--timeout",
              defaultValue = "90s",
              paramLabel = "TIME",
              converter = DurationArgument.TimeoutConverter.class,
              description =
                  "Time to wait for the node to become healthy (default:" + " ${DEFAULT-VALUE}).")
          Duration timeout)
      throws IOException, InterruptedException {
    var progress = new ProgressPrinter(System.out);
    var communityNames = new TreeSet<String>();
    if (communities != null) {
      communityNames.addAll(communities);
    }
    var lab = hostManager(progress).add(node, site, communityNames, timeout);
    progress.printRaw(lab.snapshot().table());
    return printSummary(
        "added node %s; its pods can reach all allowed peers".formatted(node),
        "to ping from its pod: selvedge lab exec %s-a -- ping ADDRESS".formatted(node),
        "to revoke its keys, as you would for a stolen host: selvedge revoke " + node,
        "to remove it: selvedge lab remove " + node);
  }

  @Command(
      description =
          "Remove a node from the running lab: revoke its keys and delete"
              + " its manifest and host.",
      footer = "  selvedge lab remove edge5")
  int remove(
      @Parameters(paramLabel = "NODE", description = "Name of the node to remove.") String node)
      throws IOException, InterruptedException {
    hostManager(new ProgressPrinter(System.out)).remove(node);
    return printSummary("removed node %s and revoked its keys".formatted(node));
  }

  private LabHostManager hostManager(ProgressPrinter progress) {
    return new LabHostManager(paths().defaultFabric(), lab(), progress);
  }

  @Command(
      description = "Disconnect a node or site from another one, or from the whole network.",
      footer = {"  selvedge lab cut edge1", "  selvedge lab cut plant-a plant-b"})
  int cut(
      @Parameters(paramLabel = "A", description = "Node, site or cluster to disconnect.") String a,
      @Parameters(
              arity = "0..1",
              paramLabel = "B",
              description =
                  "Node, site or cluster to disconnect A from (default: the" + " whole network).")
          @Nullable String b) {
    lab().cut(NetworkPartition.of(a, b));
    boolean isCluster =
        paths().whole().clusters().stream().anyMatch(each -> each.cluster().equals(a));
    var rest = isCluster ? "the other clusters" : "the whole network";
    return printSummary(
        "disconnected %s from %s".formatted(a, b == null ? rest : b),
        "to see the effect on the tunnels: selvedge lab status",
        "to reconnect: selvedge lab heal " + (b == null ? a : a + " " + b));
  }

  @Command(
      description = "Undo a network cut, or all cuts if no names are given.",
      footer = {"  selvedge lab heal", "  selvedge lab heal plant-a plant-b"})
  int heal(
      @Parameters(
              arity = "0..1",
              paramLabel = "A",
              description = "First node or site, as given to 'selvedge lab cut'.")
          @Nullable String a,
      @Parameters(
              arity = "0..1",
              paramLabel = "B",
              description = "Second node or site, as given to 'selvedge lab cut'.")
          @Nullable String b) {
    var lab = lab();
    var cut = lab.cuts();
    if (a == null) {
      lab.healAll();
    } else {
      lab.heal(NetworkPartition.of(a, b));
    }
    if (cut.isEmpty()) {
      return printSummary("nothing to reconnect: the lab has no network cuts");
    }
    return printSummary(
        a == null
            ? "removed all network cuts: " + LabStatus.formatCuts(cut)
            : "reconnected %s".formatted(a),
        "the affected tunnels recover within seconds; to check: selvedge lab status");
  }

  @Command(
      description = "Kill a node's JVM with SIGKILL. Its IKE daemon keeps running.",
      footer = "  selvedge lab kill edge1")
  int kill(@Parameters(paramLabel = "NODE", description = "Name of the node.") String node) {
    lab().process(node).kill();
    return printSummary(
        "killed the JVM of %s; its tunnels stay up".formatted(node),
        "to start it again: selvedge lab start " + node);
  }

  @Command(
      description = "Start a node's JVM again and wait until it responds.",
      footer = "  selvedge lab start edge1")
  int start(@Parameters(paramLabel = "NODE", description = "Name of the node.") String node) {
    var lab = lab();
    lab.process(node).boot();
    lab.awaitStatus(node, START_TIMEOUT);
    return printSummary(
        "started %s; the node is responding".formatted(node),
        "its tunnels become healthy within seconds; to check: selvedge lab status");
  }

  @Command(
      description = "Stop all processes of the lab and delete its network namespaces and files.",
      footer = "  selvedge lab down")
  int down() {
    if (LabLifecycleManager.isOwned(paths())) {
      throw new LabException(
          "another process is still building this lab or running the demo in it;"
              + " stop that process first (Ctrl-C)");
    }
    Lab.down(paths());
    return printSummary("removed lab '%s'".formatted(name));
  }

  private LabPaths paths() {
    return new LabPaths(name);
  }

  Lab lab() {
    return Lab.open(paths());
  }

  int printSummary(String summary, String... next) {
    CommandResultPrinter.print(spec.commandLine().getOut(), summary, next);
    return ExitCode.DONE.code();
  }
}
