// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.apply.ObjectKindNames;
import io.selvedge.cli.kube.AgentPodClient;
import io.selvedge.cli.kube.KubeconfigArguments;
import io.selvedge.cli.kube.PodExecCommand;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandFailure;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.KubeObjects;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.node.settings.NodeSettings;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Runs a command whose target is a Kubernetes cluster.
 *
 * <p>The command line is always parsed here, so help and usage errors need no cluster. A command
 * that declares {@code --kubeconfig} runs on the workstation. A command that needs a node's socket
 * or files, which it shows by declaring only {@code --config}, is forwarded to a pod.
 */
final class KubernetesCommandRouter {
  /** The commands for which {@code -n selvedge} selects objects, as it does for kubectl. */
  private static final List<String> OBJECT_COMMANDS = List.of("get", "describe");

  /** The commands that a standby authority answers while no node is active. */
  private static final String DIAGNOSTICS = "status|doctor|why-not|ping|service|resolve|swanctl";

  private final KubeconfigArguments given;
  private final InputStream in;
  private final OutputStream out;
  private final OutputStream err;
  private final CommandLine root;
  private final CommandSpec command;

  KubernetesCommandRouter(String[] args, InputStream in, OutputStream out, OutputStream err) {
    this.given = KubeconfigArguments.of(args);
    this.in = in;
    this.out = out;
    this.err = err;
    root = Selvedge.commandLine(given.cluster().isGiven(), given.words().toArray(String[]::new));
    command = given.command(root).getCommandSpec();
  }

  /** Runs a command with the streams of this process, and returns its exit code. */
  static int execute(String[] args) {
    // Unlike System.out, this stream reports that its reader has exited.
    var out = new FileOutputStream(FileDescriptor.out);
    return new KubernetesCommandRouter(args, System.in, out, System.err).execute();
  }

  /** Runs the command and returns its exit code. */
  int execute() {
    root.setErr(writer(err)).setOut(writer(out));
    // Checked before parsing, because users pass the arguments of kubectl.
    if (command.userObject() instanceof AbstractManifestChangeCommand
        && given.words().stream().noneMatch(word -> word.matches("-h|--help"))) {
      return CommandFailure.print(
          CommandException.usage(LocalAuthorityPaths.USE_KUBECTL), root.getErr());
    }
    var local = root.getExecutionStrategy();
    root.setExecutionStrategy(call -> {
      var helpCode = CommandLine.executeHelpRequest(call);
      try {
        return helpCode != null ? helpCode : run(call, local);
      } catch (ParameterException | CommandLine.ExecutionException handledByPicocli) {
        throw handledByPicocli;
      } catch (IOException | InterruptedException | RuntimeException failed) {
        // A reader of the output that exits early, such as head, needs no message.
        return "Broken pipe".equals(failed.getMessage())
            ? ExitCode.FAILED.code()
            : CommandFailure.print(failed, root.getErr());
      }
    });
    return root.execute(given.with(this::isForCommand).toArray(String[]::new));
  }

  /** Returns whether picocli gets an option, either to use it or to reject it. */
  private boolean isForCommand(String option) {
    return option.equals("--namespace")
        ? !AgentPodClient.NAMESPACE.equals(given.value(option))
            || OBJECT_COMMANDS.contains(command.name())
        : command.findOption(option) != null || runsOnWorkstation();
  }

  private boolean runsOnWorkstation() {
    return command.findOption("--kubeconfig") != null;
  }

  private int run(ParseResult call, CommandLine.IExecutionStrategy local)
      throws IOException, InterruptedException {
    var parsed = call.asCommandLineList().getLast().getParseResult();
    var name = command.qualifiedName().replaceFirst("^selvedge ?", "");
    var node = given.value("--node");
    for (var option : Selvedge.LOCAL_TARGETS) {
      if (parsed.hasMatchedOption(option)
          && !NodeSettings.DEFAULT_FILE.equals(parsed.matchedOption(option).getValue())) {
        if (!given.cluster().arguments().isEmpty()) {
          throw CommandException.usage(
              "%s and %s select different targets; use only one of them"
                  .formatted(option, given.cluster().arguments().getFirst()));
        }
        if (node != null && command.findOption("--node") == null) {
          throw CommandException.usage("--node cannot be used with " + option);
        }
        return local.execute(call);
      }
    }

    if (runsOnWorkstation()) {

      return local.execute(call);
    }
    if (name.matches(node == null ? "join|node( .*)?" : "node")) {
      throw CommandException.usage(
          "the command '%s' changes a host; run it on that host as root, without kubectl, --kubeconfig or --context"
              .formatted(name));
    }
    boolean needsNode =
        name.equals("validate")
            ? parsed.matchedArgs().isEmpty()
            : KubernetesOptionsHelp.isForwarded(command);
    if (!needsNode && !(node != null && name.matches("version|join|node .*"))) {
      return local.execute(call);
    }
    return runInCluster(call, name);
  }

  private int runInCluster(ParseResult call, String name) throws IOException, InterruptedException {
    var parsed = call.asCommandLineList().getLast().getParseResult();
    try (var client = given.cluster().connect()) {
      var pods = new AgentPodClient(client, root.getErr());
      var forwarded = PodExecCommand.of(call, in);
      var namespace = client.fabric8().getNamespace();
      if (name.matches("get|describe") && namespace != null && lacksNamespace(parsed)) {
        forwarded.addOption("--namespace=" + namespace);
      }
      var node = given.value("--node");
      var pod =
          node == null && name.matches(DIAGNOSTICS) && !parsed.hasMatchedOption("--wait")
              ? pods.authorityOrStandby()
              : pods.onNode(node);
      boolean dryRun = DryRunOption.isSetIn(command);
      if (command.userObject() instanceof RevokeCommand revoke && !dryRun) {
        revoke.confirmIn(client.toString());
        if (!parsed.hasMatchedOption("--yes")) {
          forwarded.addOption("--yes");
        }
      }
      var invited = name.equals("cluster invite") && !dryRun ? createCluster(client, parsed) : null;
      int code = ExitCode.FAILED.code();
      try {
        code = forwarded.run(pods, pod, out, err);
        return code;
      } finally {
        if (invited != null && code != 0) {
          client.delete(invited);
          root.getErr().println("deleted the Cluster object again");
        }
      }
    }
  }

  /** Returns whether a command selects namespaced objects, but specifies no namespace. */
  private static boolean lacksNamespace(ParseResult parsed) {
    List<String> words = parsed.matchedPositionalValue(0, List.of());
    if (parsed.hasMatchedOption("--namespace")
        || parsed.matchedOptionValue("--all-namespaces", false)
        || words.equals(List.of("all"))) {
      return false;
    }
    var selectors = ResourceNameArgument.parse(words, null);
    return selectors.stream().anyMatch(each -> ObjectKindNames.isNamespaced(each.kind()))
        && selectors.stream().allMatch(each -> each.namespace() == null);
  }

  /**
   * Creates the Cluster object for {@code cluster invite} with the user's permissions, which the
   * authority does not have. An existing object gets {@code spec.translateCIDRs} if the user asks
   * for it. Returns the object's path, or null if nothing was created.
   */
  private @Nullable String createCluster(KubeApiClient client, ParseResult parsed)
      throws IOException {
    var name = parsed.matchedPositionalValue(0, "");
    var path = KubeApiClient.path(IntentObjectKind.CLUSTER);
    if (!name.matches("[a-z0-9][-a-z0-9]*")) {
      return null;
    }
    boolean translate = parsed.matchedOptionValue(ClusterSetInviteCommand.TRANSLATE_OPTION, false);
    if (client.get(path + "/" + name) instanceof ObjectNode existing) {
      if (translate && !existing.at("/spec/translateCIDRs").asBoolean()) {
        existing.withObject("/spec").put("translateCIDRs", true);
        var _ = client.send("PUT", path + "/" + name, existing);
        root.getErr().println("set spec.translateCIDRs in the Cluster object " + name);
      }
      return null;
    }
    var cluster = KubeObjects.create(IntentObjectKind.CLUSTER, name);
    if (translate) {
      cluster.putObject("spec").put("translateCIDRs", true);
    }
    var _ = client.send("POST", path, cluster);
    root.getErr().println("created the Cluster object " + name);
    return path + "/" + name;
  }

  private static PrintWriter writer(OutputStream to) {
    return new PrintWriter(to, true, Charset.defaultCharset());
  }
}
