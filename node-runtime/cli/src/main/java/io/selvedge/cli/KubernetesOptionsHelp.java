// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * Adds the options that {@link KubernetesCommandRouter} handles to the help of the commands it
 * forwards.
 */
final class KubernetesOptionsHelp implements IHelpSectionRenderer {
  private static final String OPTIONS =
      """

      Kubernetes options (the default target if this host runs no node):
            --kubeconfig=FILE   Kubeconfig file (default: the files in KUBECONFIG, or ~/.kube/config).
            --context=NAME      Kubeconfig context (default: the current context).
            --node=NODE         Run the command in the pod on this node (default: the authority's pod).
      """;

  static void install(CommandLine line) {
    if (line.getParent() == null || isForwarded(line.getCommandSpec())) {
      line.getHelpSectionMap()
          .put(UsageMessageSpec.SECTION_KEY_OPTION_LIST, new KubernetesOptionsHelp());
    }
    for (var subcommand : line.getSubcommands().values()) {
      install(subcommand);
    }
  }

  /** Returns whether a command needs a node's socket or files, and so runs in a pod. */
  static boolean isForwarded(CommandSpec command) {
    var words = command.qualifiedName().split(" ", 3);
    return command.findOption("--config") != null
        && command.findOption("--kubeconfig") == null
        && !Selvedge.HOST_COMMANDS.contains(words[1]);
  }

  @Override
  public String render(Help help) {
    return help.optionList() + OPTIONS;
  }
}
