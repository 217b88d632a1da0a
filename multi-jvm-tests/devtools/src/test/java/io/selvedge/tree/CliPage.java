// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.tree;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;

import io.selvedge.cli.Selvedge;
import io.selvedge.cli.support.ExitCode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Generates the CLI reference from the picocli model, in the order of {@code selvedge --help}. An
 * option that several commands share is described once.
 */
final class CliPage {
  private static final Pattern GROUP = Pattern.compile("(?m)^(.+) Commands:\n((?:  .*\n)+)");
  private static final Pattern GROUP_MEMBER = Pattern.compile("(?m)^  (\\S+)");

  /** The groups that only a source checkout has. */
  private static final List<String> OMITTED_GROUPS = List.of("Local Lab", "Development");

  private static final List<String> COMMON_OPTIONS =
      List.of(
          "--config",
          "--socket",
          "--api",
          "--enrollment",
          "--kubeconfig",
          "--context",
          "--namespace",
          "--output",
          "--no-headers",
          "--watch",
          "--dry-run");

  /** The file that describes the JSON output of each command, unless it is NAME.schema.json. */
  private static final Map<String, String> SCHEMAS =
      Map.of(
          "status|history", "openapi.json",
          "cert view", "certificates.schema.json",
          "cluster invite", "cluster-token.schema.json",
          "cluster (join|leave|release|remove)", "cluster-membership.schema.json",
          "cluster list", "clusters.schema.json",
          "connectivity test", "connectivity.schema.json",
          "dns-log", "queries.schema.json",
          "doctor", "checks.schema.json",
          "why-not", "explain.schema.json");

  private final List<Path> files = SourceTree.files();

  /** The command under which each list item has appeared, or "" for a common option. */
  private final Map<String, String> describedAt = new HashMap<>();

  private CliPage() {}

  static String render() {
    return new CliPage().render(Selvedge.commandLine());
  }

  private String render(CommandLine root) {
    var groups = new LinkedHashMap<String, List<CommandSpec>>();
    for (var group = GROUP.matcher(root.getUsageMessage()); group.find(); ) {
      groups.put(
          group.group(1),
          GROUP_MEMBER
              .matcher(group.group(2))
              .results()
              .map(name -> requireNonNull(root.getSubcommands().get(name.group(1))))
              .flatMap(CliPage::runnable)
              .toList());
    }
    OMITTED_GROUPS.forEach(groups::remove);
    var common = commonOptions(groups.values().stream().flatMap(List::stream).toList());
    var contents = new ArrayList<String>();
    var commands = new StringBuilder();
    groups.forEach((group, members) -> {
      var title = group.replace(" Recovery", " recovery") + " commands";
      contents.add("* " + link(title));
      commands.append("## %s\n\n".formatted(title));
      members.forEach(command -> commands.append(section(command)));
    });
    var exitCodes =
        Arrays.stream(ExitCode.values())
            .map(each -> "* `%d`: %s\n".formatted(each.code(), each.meaning()))
            .collect(joining());
    return """
    # CLI reference

    `selvedge help COMMAND` adds details and examples. Write a `TIME` span as `90s`, `30m` or `1d12h`.
    In a source checkout, `./selvedge help` also lists the lab and development commands.

    %s

    ## Common options

    A command connects to the node on this host. Without one, it uses the cluster of the current kubeconfig. In a cluster,
    commands that accept `--config` run in the authority's pod, or in the pod that `--node NODE` selects. They then also accept
    `--kubeconfig` and `--context`. The exceptions are `node`, `join` and `enroll`, which always work on this host.

    %s
    %s## Exit codes

    %s\
    """
        .formatted(String.join("\n", contents), common, commands, exitCodes);
  }

  /** Lists each common option with the description that most commands give it. */
  private String commonOptions(List<CommandSpec> commands) {
    var text = new StringBuilder();
    for (var name : COMMON_OPTIONS) {
      var uses =
          commands.stream()
              .flatMap(command -> Stream.ofNullable(command.findOption(name)))
              .collect(groupingBy(CliPage::item, LinkedHashMap::new, counting()));
      var item = uses.entrySet().stream().max(Map.Entry.comparingByValue()).orElseThrow();
      describedAt.put(item.getKey(), "");
      text.append(item.getKey());
    }
    return text.toString();
  }

  private String section(CommandSpec command) {
    var name = command.qualifiedName().replaceFirst("selvedge ", "");
    var synopsis = new StringBuilder(command.qualifiedName());
    if (arguments(command).stream().anyMatch(each -> each.isOption() && !each.required())) {
      synopsis.append(" [OPTIONS]");
    }
    var items = new StringBuilder();
    var shared = new LinkedHashMap<String, List<String>>();
    for (var argument : arguments(command)) {
      if (argument.required() || argument.isPositional()) {
        var more = argument.isPositional() && argument.isMultiValue() ? "..." : "";
        synopsis.append(
            (argument.required() ? " %s%s" : " [%s%s]").formatted(label(argument), more));
      }
      var earlier = describedAt.putIfAbsent(item(argument), name);
      if (earlier != null && argument instanceof OptionSpec option) {
        shared
            .computeIfAbsent(earlier, _ -> new ArrayList<>())
            .add("`" + option.longestName() + "`");
      } else {
        items.append(item(argument));
      }
    }
    shared.forEach((earlier, options) ->
        items.append(
            earlier.isEmpty()
                ? "* [Common options](#common-options): %s\n".formatted(String.join(", ", options))
                : "* As for %s: %s\n".formatted(link(earlier), String.join(", ", options))));
    return "### %s\n\n`%s`\n\n%s%s\n\n%s\n"
        .formatted(
            name,
            synopsis,
            markdown(command.usageMessage().description()[0]),
            command.findOption("--output") == null ? "" : schemaLink(name),
            items)
        .replace("\n\n\n", "\n\n");
  }

  private String schemaLink(String command) {
    var name =
        SCHEMAS.entrySet().stream()
            .filter(schema -> command.matches(schema.getKey()))
            .map(Map.Entry::getValue)
            .findFirst()
            .orElse(command + ".schema.json");
    var file =
        files.stream()
            .filter(each -> each.endsWith(name))
            .findFirst()
            .orElseThrow(() -> new AssertionError(command + " has no JSON schema"));
    return " ([JSON schema](../../%s))".formatted(SourceTree.ROOT.relativize(file));
  }

  /** Returns the command and its subcommands, without those that only group others. */
  private static Stream<CommandSpec> runnable(CommandLine line) {
    var command = line.getCommandSpec();
    var isGroup = !line.getSubcommands().isEmpty() && command.findOption("--config") == null;
    return Stream.concat(
            isGroup ? Stream.empty() : Stream.of(command),
            line.getSubcommands().values().stream().flatMap(CliPage::runnable))
        .filter(each -> !each.usageMessage().hidden());
  }

  private static List<ArgSpec> arguments(CommandSpec command) {
    var options =
        command.options().stream().filter(each -> !each.usageHelp() && !each.versionHelp());
    return Stream.<ArgSpec>concat(command.positionalParameters().stream(), options)
        .filter(each -> !each.hidden())
        .toList();
  }

  private static String item(ArgSpec argument) {
    var label = label(argument);
    if (argument instanceof OptionSpec option) {
      label = label.replace(option.longestName(), String.join(", ", option.names()));
    }
    return "* `%s`: %s\n".formatted(label, markdown(String.join(" ", argument.description())));
  }

  private static String label(ArgSpec argument) {
    return argument instanceof OptionSpec option
        ? option.longestName() + (option.arity().max() == 0 ? "" : "=" + option.paramLabel())
        : argument.paramLabel();
  }

  /** Formats the quoted text and the options of a help text as code. */
  private static String markdown(String help) {
    return help.replaceAll("(?<!\\w)'([^']+)'|(--[a-z][-a-z]*|<none>)", "`$1$2`");
  }

  private static String link(String heading) {
    return "[%s](#%s)".formatted(heading, heading.toLowerCase(Locale.ROOT).replace(' ', '-'));
  }
}
