// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.connectivity.ConnectivityCommand;
import io.selvedge.cli.install.InstallCommand;
import io.selvedge.cli.install.RollbackCommand;
import io.selvedge.cli.install.RolloutStatusCommand;
import io.selvedge.cli.install.UninstallCommand;
import io.selvedge.cli.install.UpgradeCommand;
import io.selvedge.cli.kube.KubernetesOptions;
import io.selvedge.cli.kube.PodBackupCommand;
import io.selvedge.cli.node.DnsLogCommand;
import io.selvedge.cli.node.DoctorCommand;
import io.selvedge.cli.node.LazySubcommands;
import io.selvedge.cli.node.NodeMain;
import io.selvedge.cli.node.PingCommand;
import io.selvedge.cli.node.ResolveCommand;
import io.selvedge.cli.node.ServiceEndpointsCommand;
import io.selvedge.cli.node.WhyNotCommand;
import io.selvedge.node.settings.NodeSettings;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import picocli.CommandLine;

/** The full {@code selvedge} command: the commands of {@link NodeMain} plus fabric management. */
public final class Selvedge {
  private static final List<String> COMMAND_NAMES =
      List.of(
          "apply",
          "approve",
          "authority",
          "clean-nodes",
          "cluster",
          "completion",
          "connectivity",
          "console",
          "delete",
          "describe",
          "diff",
          "doctor",
          "enroll",
          "get",
          "history",
          "install",
          "invite",
          "ping",
          "revoke",
          "rollback",
          "service",
          "resolve",
          "dns-log",
          "status",
          "cds-train",
          "uninstall",
          "upgrade",
          "validate",
          "why-not");

  /** The commands for a Kubernetes cluster that run on the workstation. */
  private static final List<String> CLUSTER_COMMANDS =
      List.of("backup", "restore", "rollout", "support-bundle");

  /** The options that select a target other than a Kubernetes cluster. */
  static final List<String> LOCAL_TARGETS =
      List.of("--lab", "--config", "--socket", "--api", "--enrollment");

  /** The commands that work on the host on which they are started. */
  static final List<String> HOST_COMMANDS = List.of("node", "join", "enroll");

  private static DevToolsCliExtension extension = new DevToolsCliExtension() {};

  private Selvedge() {}

  /** Installs the extension for this JVM. Call this method before any command is created. */
  public static void extend(DevToolsCliExtension installed) {
    extension = installed;
  }

  static DevToolsCliExtension extension() {
    return extension;
  }

  public static void main(String[] args) {
    if ("kubectl_complete-selvedge".equals(System.getProperty("selvedge.program"))) {
      System.setProperty("selvedge.program", "kubectl-selvedge");
      System.out.print(CompletionCandidates.of(List.of(args)));
    } else if (args.length > 0 && args[0].equals(CompletionCandidates.COMMAND)) {
      System.out.print(CompletionCandidates.of(List.of(args).subList(1, args.length)));
    } else if (selectsCluster(args)) {
      NodeMain.exit(KubernetesCommandRouter.execute(args));
    } else {
      NodeMain.run(args, Selvedge::commandLine);
    }
  }

  /**
   * Returns whether the target is a cluster: because the user selected one, or because there is a
   * kubeconfig but neither a node nor a running lab on this host. Every command calls this method,
   * so it must not load further classes if the target is local.
   */
  static boolean selectsCluster(String[] args) {
    boolean local = false;
    boolean node = false;
    for (int i = 0; i < args.length && !args[i].equals("--"); i++) {
      var name = args[i].split("=", 2)[0];
      if (name.equals("--kubeconfig") || name.equals("--context")) {
        return true;
      }
      local |= LOCAL_TARGETS.contains(name);
      node |= name.equals("--node");
    }
    if (KubernetesOptions.isPlugin()) {
      return true;
    }
    if (local
        || args.length == 0
        || HOST_COMMANDS.contains(args[0])
        || extension.commands().names().contains(args[0])) {
      return false;
    }
    boolean hasLocalNode =
        System.getenv("SELVEDGE_SOCKET") != null
            || Files.exists(NodeSettings.DEFAULT_FILE)
            || extension.labSelector().isRunning();
    return !hasLocalNode
        && (node
            || System.getenv("KUBECONFIG") != null
            || !new KubernetesOptions().files().isEmpty());
  }

  /**
   * Builds the picocli command tree. If {@code args} start with a subcommand's name, only that
   * subcommand is created, which saves startup time.
   */
  public static CommandLine commandLine(String... args) {
    return commandLine(false, args);
  }

  /**
   * Builds the picocli command tree.
   *
   * @param forCluster whether the user selected a cluster; if so, the commands of the extension are
   *     omitted
   */
  static CommandLine commandLine(boolean forCluster, String... args) {
    var extra = forCluster ? LazySubcommands.NONE : extension.commands();
    var names = new ArrayList<>(COMMAND_NAMES);
    names.addAll(CLUSTER_COMMANDS);
    names.addAll(extra.names());
    Function<String, Object> factory =
        name -> extra.names().contains(name) ? extra.factory().apply(name) : createCommand(name);
    var line = NodeMain.commandLine(new LazySubcommands(names, factory), args);
    KubernetesOptionsHelp.install(line);
    line.getCommandSpec()
        .usageMessage()
        .footer("  selvedge status", "  selvedge doctor", "  selvedge help apply");
    if (!forCluster) {
      extension.customizeHelp(line);
    }
    if (KubernetesOptions.isPlugin()) {
      usePluginSynopsis(line);
    }
    return line;
  }

  private static void usePluginSynopsis(CommandLine line) {
    line.getCommandSpec().usageMessage().synopsisHeading("Usage: kubectl ");
    line.getSubcommands().values().forEach(Selvedge::usePluginSynopsis);
  }

  private static Object createCommand(String name) {
    return switch (name) {
      case "apply" -> new AbstractManifestChangeCommand.Apply();
      case "approve" -> new ApproveCommand();
      case "authority" -> new AuthorityCommand();
      case "clean-nodes" -> new CleanNodesCommand();
      case "cluster" -> new ClusterSetCommand();
      case "completion" -> new CompletionCommand();
      case "connectivity" -> new ConnectivityCommand();
      case "console" -> new ConsoleCommand();
      case "delete" -> new AbstractManifestChangeCommand.Delete();
      case "describe" -> new DescribeCommand();
      case "diff" -> new DiffCommand();
      case "doctor" -> new DoctorCommand(new AuthorityClient());
      case "enroll" -> new EnrollCommand();
      case "get" -> new GetCommand();
      case "history" -> new HistoryCommand();
      case "install" -> new InstallCommand();
      case "uninstall" -> new UninstallCommand();
      case "upgrade" -> new UpgradeCommand();
      case "invite" -> new InviteCommand();
      case "ping" -> new PingCommand(new AuthorityClient());
      case "revoke" -> new RevokeCommand();
      case "resolve" -> new ResolveCommand(new AuthorityClient());
      case "dns-log" -> new DnsLogCommand();
      case "service" -> new ServiceEndpointsCommand(new AuthorityClient());
      case "status" -> new StatusCommand();
      case "cds-train" -> new ClassDataSharingTrainCommand();
      case "validate" -> new ValidateCommand();
      case "why-not" -> new WhyNotCommand(new AuthorityClient());
      case "backup" -> new PodBackupCommand.Backup();
      case "restore" -> new PodBackupCommand.Restore();
      case "rollback" -> new RollbackCommand();
      case "rollout" -> new RolloutStatusCommand();
      case "support-bundle" -> new FabricSupportBundleCommand();
      default -> throw LazySubcommands.unknown(name);
    };
  }
}
