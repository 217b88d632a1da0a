// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.cli.kube.KubeconfigArguments;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Computes shell completions in the format that kubectl expects from {@code
 * kubectl_complete-selvedge}: one candidate per line with a tab before its description, and then a
 * directive. The scripts for zsh and fish read the same format.
 */
final class CompletionCandidates {
  /** The hidden first argument that requests completions. */
  static final String COMMAND = "__complete";

  private static final String COMPLETE_FILES = ":0\n";
  private static final String NO_FILES = ":4\n";

  private CompletionCandidates() {}

  /** Returns the completions of the last word, which may be empty. */
  static String of(List<String> words) {
    var word = words.isEmpty() ? "" : words.getLast();
    var before = words.subList(0, Math.max(0, words.size() - 1));
    var given = KubeconfigArguments.of(before.toArray(String[]::new));
    var typed = new ArrayList<>(given.words());
    if (!typed.isEmpty() && typed.getFirst().equals("help")) {
      typed.removeFirst();
    }
    var root = Selvedge.commandLine(given.cluster().isGiven(), typed.toArray(String[]::new));
    var command = new KubeconfigArguments(typed, List.of()).command(root).getCommandSpec();
    if (before.contains("--")) {
      return COMPLETE_FILES;
    }
    int equals = word.startsWith("-") ? word.indexOf('=') : -1;
    var name = equals > 0 ? word.substring(0, equals) : before.isEmpty() ? "" : before.getLast();
    var prefix = word.substring(0, equals + 1);
    var option = command.optionsMap().get(name);
    var candidates = new TreeMap<String, String>();
    boolean files = false;
    if (name.equals("--context")) {
      given.cluster().contextNames().forEach(each -> candidates.put(prefix + each, ""));
    } else if (option != null && option.arity().min() > 0) {
      files = addValues(option, prefix, candidates);
    } else if (KubeconfigArguments.NAMES.contains(name)) {
      files = name.equals("--kubeconfig");
    } else if (word.startsWith("-")) {
      addOptions(command, candidates);
    } else {
      command
          .subcommands()
          .forEach((each, line) -> {
            var usage = line.getCommandSpec().usageMessage();
            if (!usage.hidden()) {
              candidates.put(each, summary(usage.description()));
            }
          });
      for (var parameter : command.positionalParameters()) {
        files |= addValues(parameter, "", candidates);
      }
    }
    var text = new StringBuilder();
    candidates.forEach((candidate, description) -> {
      if (candidate.startsWith(word)) {
        text.append(candidate).append(description.isEmpty() ? "" : "\t" + description);
        text.append('\n');
      }
    });
    return text + (files ? COMPLETE_FILES : NO_FILES);
  }

  private static void addOptions(CommandSpec command, Map<String, String> candidates) {
    if (command.parent() == null || KubernetesOptionsHelp.isForwarded(command)) {
      candidates.put("--kubeconfig", "Kubeconfig file");
      candidates.put("--context", "Kubeconfig context");
      candidates.put("--node", "Run the command in the pod on this node");
    }
    for (var option : command.options()) {
      for (var name : option.hidden() ? new String[0] : option.names()) {
        candidates.put(name, summary(option.description()));
      }
    }
  }

  /** Adds the known values of an argument, and returns whether the argument is a file name. */
  private static boolean addValues(
      ArgSpec argument, String prefix, Map<String, String> candidates) {
    if (argument.completionCandidates() != null) {
      argument.completionCandidates().forEach(each -> candidates.put(prefix + each, ""));
    }
    return argument.paramLabel().matches("FILE|PATH|DIR");
  }

  private static String summary(String[] description) {
    return String.join(" ", description).split("\\.( |$)| \\(default", 2)[0];
  }
}
