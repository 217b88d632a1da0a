// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.kube;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/**
 * A command line, split into the options that select a cluster and all other words. As with
 * kubectl, these options may appear anywhere before {@code --}.
 *
 * @param options the name and the value of each such option, in order
 */
public record KubeconfigArguments(List<String> words, List<Map.Entry<String, String>> options) {
  /** The long names of the options. */
  public static final List<String> NAMES =
      List.of("--kubeconfig", "--context", "--node", "--namespace");

  /** Splits a command line. An option without a value remains among the words. */
  public static KubeconfigArguments of(String... args) {
    var words = new ArrayList<String>();
    var options = new ArrayList<Map.Entry<String, String>>();
    for (int i = 0; i < args.length; i++) {
      var parts = args[i].split("=", 2);
      var name = parts[0].equals("-n") ? "--namespace" : parts[0];
      if (words.contains("--")) {
        words.add(args[i]);
      } else if (args[i].equals("-n" + AgentPodClient.NAMESPACE)) {
        options.add(Map.entry("--namespace", AgentPodClient.NAMESPACE));
      } else if (NAMES.contains(name) && (parts.length == 2 || i + 1 < args.length)) {
        options.add(Map.entry(name, parts.length == 2 ? parts[1] : args[++i]));
      } else {
        words.add(args[i]);
      }
    }
    return new KubeconfigArguments(words, options);
  }

  /** Returns the last value of an option, or null if the option was not given. */
  public @Nullable String value(String name) {
    String value = null;
    for (var option : options) {
      value = option.getKey().equals(name) ? option.getValue() : value;
    }
    return value;
  }

  public KubernetesOptions cluster() {
    var file = value("--kubeconfig");
    return new KubernetesOptions(file == null ? null : Path.of(file), value("--context"));
  }

  /** Returns the words, followed by the options whose names match. */
  public List<String> with(Predicate<String> names) {
    var all = new ArrayList<>(words);
    all.addAll(
        words.contains("--") ? words.indexOf("--") : words.size(),
        options.stream()
            .filter(option -> names.test(option.getKey()))
            .map(option -> option.getKey() + "=" + option.getValue())
            .toList());
    return all;
  }

  /** Returns the innermost subcommand that the words name, or the root if they name none. */
  public CommandLine command(CommandLine root) {
    var line = root;
    for (var word : words) {
      var next = line.getSubcommands().get(word);
      if (word.equals("--") || (next == null && line.getParent() == null)) {
        break;
      }
      line = next == null ? line : next;
    }
    return line;
  }
}
