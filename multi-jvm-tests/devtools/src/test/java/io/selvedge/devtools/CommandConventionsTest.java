// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.devtools;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.cli.Selvedge;
import io.selvedge.cli.node.LazySubcommands;
import io.selvedge.cli.node.NodeMain;
import io.selvedge.cli.support.CommandGroup;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Checks that all shipped commands follow the same conventions as kubectl. */
@ExtendWith(DevToolsExtension.class)
class CommandConventionsTest {

  /** The commands that change neither the fabric nor a node, and so need no dry run. */
  private static final Set<String> READ_ONLY =
      Set.of(
          ("backup,cds-train,cert verify,cert view,cluster list,"
                  + "completion,console,describe,diff,dns-log,doctor,"
                  + "get,help,history,node,"
                  + "ping,resolve,rollout,service,status,support-bundle,swanctl,"
                  + "validate,version,why-not")
              .split(","));

  private static final Map<String, String> SHORT_OPTIONS =
      Map.of(
          "-o", "--output",
          "-n", "--namespace",
          "-A", "--all-namespaces",
          "-w", "--watch");

  private static List<CommandSpec> commands() {
    var developerCommands =
        "lab demo build check test simulate bench fuzz mutations images package release" + " soak";
    return Stream.of(Selvedge.commandLine(), NodeMain.commandLine(LazySubcommands.NONE))
        .flatMap(root -> root.getSubcommands().values().stream())
        .filter(line -> !List.of(developerCommands.split(" ")).contains(line.getCommandName()))
        .flatMap(CommandsTest::withSubcommands)
        .filter(line -> !(line.getCommand() instanceof CommandGroup))
        .map(CommandLine::getCommandSpec)
        .filter(command -> !command.usageMessage().hidden())
        .toList();
  }

  private static String name(CommandSpec command) {
    return command.qualifiedName().replaceFirst("^\\S+ ", "");
  }

  @Test
  void everyCommandThatChangesSomethingHasDryRun() {
    assertThat(commands())
        .filteredOn(command -> command.findOption("--dry-run") == null)
        .extracting(CommandConventionsTest::name)
        .as("add DryRunOption, or list the command as read-only")
        .isSubsetOf(READ_ONLY);
  }

  @Test
  void shortOptionsHaveOneMeaning() {
    for (var command : commands()) {
      SHORT_OPTIONS.forEach((letter, word) ->
          assertThat(command.optionsMap().get(letter))
              .as("%s of %s", letter, name(command))
              .isSameAs(command.optionsMap().get(word)));
    }
  }

  @Test
  void everyOutputOptionAcceptsAllFormats() {
    assertThat(commands())
        .filteredOn(command -> command.findOption("--output") != null)
        .isNotEmpty()
        .allSatisfy(command ->
            assertThat(command.findOption("--output").completionCandidates())
                .as(name(command))
                .contains("text", "wide", "json", "yaml"));
  }

  @ParameterizedTest
  @CsvSource({
    "--watch, 'get,status,doctor,history,cluster list'",
    "--namespace, 'get,describe,history,why-not,ping,service,resolve'",
    "--all-namespaces, 'get,describe'",
    "--wait, status"
  })
  void commandsShareOption(String option, String names) {
    assertThat(commands())
        .filteredOn(command -> List.of(names.split(",")).contains(name(command)))
        .hasSizeGreaterThanOrEqualTo(names.split(",", -1).length)
        .allSatisfy(
            command -> assertThat(command.optionsMap()).as(name(command)).containsKey(option));
  }

  @ParameterizedTest
  @CsvSource({
    "stauts, status",
    "desc, describe",
    "logs, history",
    "pods, get pods",
    "cluster lsit, list",
    "status --wiat, --wait",
    "weave, ''",
    "x, ''"
  })
  void suggestsOnlySimilarCommands(String typed, String expected) {
    var err = new StringWriter();
    var words = typed.split(" ");
    assertThat(Selvedge.commandLine(words).setErr(new PrintWriter(err)).execute(words))
        .isEqualTo(2);
    if (expected.isEmpty()) {
      assertThat(err.toString()).contains("unknown command").doesNotContain("did you mean");
    } else {
      assertThat(err.toString()).contains("did you mean %s?".formatted(expected));
    }
  }

  @Test
  void mistypedCommandCreatesNoSubcommand() {
    assertThat(Selvedge.commandLine("stauts").getSubcommands()).isEmpty();
  }
}
