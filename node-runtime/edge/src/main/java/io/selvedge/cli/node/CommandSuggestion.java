// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.model.DidYouMean;
import java.util.Collection;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine;

/** Suggests what the user may have meant by an unknown command or option. */
final class CommandSuggestion {
  /** The commands for words that users know from other tools. */
  private static final Map<String, String> SYNONYMS =
      Map.ofEntries(
          Map.entry("list", "get"),
          Map.entry("ls", "get"),
          Map.entry("show", "describe"),
          Map.entry("inspect", "describe"),
          Map.entry("create", "apply"),
          Map.entry("edit", "apply"),
          Map.entry("rm", "delete"),
          Map.entry("remove", "delete"),
          Map.entry("logs", "history"),
          Map.entry("events", "history"),
          Map.entry("check", "doctor"),
          Map.entry("health", "doctor"),
          Map.entry("diagnose", "doctor"),
          Map.entry("sysdump", "support-bundle"),
          Map.entry("ui", "console"),
          Map.entry("dashboard", "console"),
          Map.entry("install", "node install"),
          Map.entry("uninstall", "node uninstall"),
          Map.entry("nodes", "get nodes"),
          Map.entry("pods", "get pods"),
          Map.entry("tunnels", "get tunnels"),
          Map.entry("communities", "get communities"),
          Map.entry("services", "get services"),
          Map.entry("clusters", "get clusters"));

  private static final int MIN_PREFIX_LENGTH = 3;

  private CommandSuggestion() {}

  /**
   * Returns a question that starts with a semicolon, or an empty string if nothing is similar.
   *
   * @param commands the subcommands of {@code command}, which need not have been created
   */
  static String of(CommandLine command, String typed, Collection<String> commands) {
    var synonym = command.getParent() == null ? SYNONYMS.get(typed) : null;
    if (synonym != null && commands.contains(synonym.split(" ", 2)[0])) {
      return "; did you mean %s?".formatted(synonym);
    }
    var word = typed.split("=", 2)[0].toLowerCase(Locale.ROOT);
    var known =
        word.startsWith("-")
            ? command.getCommandSpec().optionsMap().keySet().stream()
                .filter(name -> name.startsWith("--"))
                .toList()
            : commands;
    var letters = word.replaceFirst("^-+", "");
    if (letters.length() < MIN_PREFIX_LENGTH) {
      return "";
    }
    var dashes = word.startsWith("-") ? "--" : "";
    var names = known.stream().map(name -> name.substring(dashes.length())).toList();
    return Stream.concat(
            names.stream().filter(name -> name.startsWith(letters)).sorted(),
            DidYouMean.suggestions(letters, names).stream())
        .findFirst()
        .map(name -> "; did you mean %s%s?".formatted(dashes, name))
        .orElse("");
  }
}
