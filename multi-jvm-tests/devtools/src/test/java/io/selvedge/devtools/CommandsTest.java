// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.devtools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.selvedge.cli.Selvedge;
import io.selvedge.cli.node.LazySubcommands;
import io.selvedge.cli.node.NodeMain;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.node.testing.JsonSchemas;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Checks that every command has help text, and that the examples in the help text can be parsed.
 */
@ExtendWith(DevToolsExtension.class)
class CommandsTest {

  private static final Pattern WORD = Pattern.compile("'([^']*)'|(\\S+)");

  /** The command trees by their top-level command. Building one costs more than using it. */
  private static final Map<String, CommandLine> TREES = new HashMap<>();

  /** Returns the names of all commands, both of the full CLI and of the CLI installed on nodes. */
  static Stream<String> commands() {
    return Stream.of(Selvedge.commandLine(), NodeMain.commandLine(LazySubcommands.NONE))
        .flatMap(CommandsTest::withSubcommands)
        .map(line -> line.getCommandSpec().qualifiedName())
        .distinct();
  }

  static Stream<CommandLine> withSubcommands(CommandLine line) {
    return Stream.concat(
        Stream.of(line),
        line.getSubcommands().values().stream().flatMap(CommandsTest::withSubcommands));
  }

  @ParameterizedTest
  @MethodSource("commands")
  void hasDescriptionAndValidExamples(String name) {
    var command = spec(name);
    assertThat(command.usageMessage().description()[0]).as(name).endsWith(".");
    command.args().forEach(each -> assertThat(each.description()).as(each.toString()).isNotEmpty());
    var examples = examples(command);
    assertThat(examples).as(name).isNotEmpty();
    for (var example : examples) {
      assertThat(example).startsWith(name);
      assertThatCode(() -> tree(example).parseArgs(arguments(example)))
          .as(example)
          .doesNotThrowAnyException();
    }
  }

  @ParameterizedTest
  @MethodSource("commands")
  void supportsHelpAndVersionOptions(String name) {
    for (var help : List.of("-h", "--help")) {
      assertThat(run(name + " " + help)).contains("Usage: " + name, "Examples:", "--version");
    }
    for (var version : List.of("-V", "--version")) {
      assertThat(run(name + " " + version)).startsWith("selvedge ").hasLineCount(1);
    }
  }

  /** The launcher script prints these files when the project has not been built yet. */
  @ParameterizedTest
  @CsvSource({"selvedge, selvedge.txt", "selvedge test, test.txt"})
  void storedHelpEqualsTheProgramsHelp(String command, String name) throws IOException {
    var file = Path.of("src/main/help", name);
    var help = run(command + " --help");
    if (Boolean.getBoolean("golden.write")) {
      Files.writeString(file, help);
    }
    assertThat(file).as("./selvedge test --only CommandsTest -Dgolden.write=true").hasContent(help);
  }

  @Test
  void rootHelpListsExitCodes() {
    var help = run("selvedge --help");
    for (var code : ExitCode.values()) {
      assertThat(help).containsPattern(" %d +%s".formatted(code.code(), code.meaning()));
    }
    assertThat(run("selvedge help")).isEqualTo(help);
    assertThat(run("selvedge help lab cut")).isEqualTo(run("selvedge lab cut --help"));
  }

  @Test
  void versionJsonMatchesSchema() {
    assertThat(JsonSchemas.violations("version.schema.json", run("selvedge version -o json")))
        .isEmpty();
  }

  @Test
  void helpAssignsEveryTaskCommandToAGroup() {
    var help = run("selvedge --help");
    assertThat(help).contains("Local Lab Commands:\n  demo ", "Status Commands:\n  status ");
    var other = help.substring(help.indexOf("Other Commands:"), help.indexOf("Exit codes:"));
    assertThat(other.lines().filter(line -> line.matches("  \\S.*")))
        .as("add a new or renamed command to HelpGroups")
        .allMatch(line -> line.matches("  (version|completion|man\\w*|help) .*"));
  }

  @Test
  void labExecExplainsTheMissingSeparator() {
    var err = new StringWriter();
    var line = Selvedge.commandLine("lab").setErr(new PrintWriter(err));
    assertThat(line.execute("lab", "exec", "edge1-a", "ping", "-c", "1", "10.244.4.2"))
        .isEqualTo(2);
    assertThat(err.toString()).contains("'-c'", "put -- before").hasLineCount(1);
  }

  @Test
  void acceptsLabNameThatEqualsCommandName() {
    assertThat(
            Selvedge.commandLine().parseArgs("lab", "--lab", "add", "status").asCommandLineList())
        .extracting(line -> line.getCommandName())
        .containsExactly("selvedge", "lab", "status");
  }

  @Test
  void instantiatesOnlyTheRequestedSubcommand() {
    var names = new TreeSet<>(Selvedge.commandLine().getSubcommands().keySet());
    names.remove("help");
    assertThat(names)
        .isNotEmpty()
        .allSatisfy(
            name -> assertThat(Selvedge.commandLine(name).getSubcommands()).containsOnlyKeys(name));
  }

  private static CommandLine tree(String line) {
    var words = arguments(line);
    return TREES.computeIfAbsent(
        words.length == 0 ? "" : words[0], _ -> Selvedge.commandLine(words));
  }

  private static CommandSpec spec(String name) {
    var line = tree(name);
    for (var word : arguments(name)) {
      line = Objects.requireNonNull(line.getSubcommands().get(word));
    }
    return line.getCommandSpec();
  }

  /** Returns the example command lines in the help footer, with backslash continuations joined. */
  private static List<String> examples(CommandSpec command) {
    var text = String.join("\n", command.usageMessage().footer()).replace("%%", "%");
    return text.replaceAll("\\\\\n *", "")
        .lines()
        .filter(line -> line.startsWith("  selvedge"))
        .map(String::strip)
        .toList();
  }

  private static String[] arguments(String line) {
    var words = new ArrayList<String>();
    WORD.matcher(line)
        .results()
        .forEach(word -> words.add(word.group(1) == null ? word.group(2) : word.group(1)));
    return Arrays.copyOfRange(words.toArray(String[]::new), 1, words.size());
  }

  private static String run(String line) {
    var out = new StringWriter();
    int code =
        tree(line)
            .setOut(new PrintWriter(out))
            .setErr(new PrintWriter(out))
            .execute(arguments(line));
    assertThat(code).as("%s: %s", line, out).isZero();
    return out.toString();
  }
}
