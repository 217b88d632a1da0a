// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.devtools;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.cli.Selvedge;
import io.selvedge.cli.node.LazySubcommands;
import io.selvedge.cli.node.NodeMain;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Checks that the commands that messages recommend exist where the user should run them. */
class RecommendedCommandsTest {
  private static final List<String> EDGE_MODULES =
      List.of("cluster-core", "dns", "node-runtime/drivers", "node-runtime/edge");
  private static final List<String> CLOUD_MODULES =
      List.of("actors", "node-runtime/cloud", "node-runtime/cli");
  private static final Pattern LITERAL = Pattern.compile("\"((?:[^\"\\\\\\n]++|\\\\.)*+)\"");
  private static final Pattern COMMAND = Pattern.compile("(?:'|run:? )selvedge ([a-z][^';,\\\\]*)");
  private static final Pattern PLACE =
      Pattern.compile("on (a|the) (cloud node|workstation)|on (the )?host|printed|output of");

  private record Recommendation(String file, String message, List<String> words) {}

  @Test
  void recommendsOnlyExistingCommandsAndOptions() throws IOException {
    var root = Selvedge.commandLine();
    var all = new ArrayList<>(find(EDGE_MODULES));
    all.addAll(find(CLOUD_MODULES));

    assertThat(all)
        .hasSizeGreaterThan(100)
        .filteredOn(each -> !exists(root, each.words()))
        .isEmpty();
  }

  @Test
  void namesPlaceOfCommandsThatEdgesLack() throws IOException {
    var edge = NodeMain.commandLine(LazySubcommands.NONE);

    assertThat(find(EDGE_MODULES))
        .isNotEmpty()
        .filteredOn(each -> !exists(edge, each.words()) && !PLACE.matcher(each.message()).find())
        .isEmpty();
  }

  private static boolean exists(CommandLine root, List<String> words) {
    var command = root;
    for (var word : words) {
      var next = command.getSubcommands().get(word);
      if (next != null) {
        command = next;
      } else if (command.equals(root)
          || (word.matches("--.+")
              && command.getCommandSpec().findOption(word.split("=", 2)[0]) == null)) {
        return false;
      }
    }
    return true;
  }

  private static List<Recommendation> find(List<String> modules) throws IOException {
    var found = new ArrayList<Recommendation>();
    for (var module : modules) {
      try (var files = Files.walk(Path.of("../..", module, "src/main/java"))) {
        for (var file : files.filter(Files::isRegularFile).toList()) {
          var source = Files.readString(file).replaceAll("\"\\s+\\+ \"", "");
          LITERAL
              .matcher(source)
              .results()
              .forEach(literal ->
                  COMMAND
                      .matcher(literal.group(1))
                      .results()
                      .forEach(command ->
                          found.add(
                              new Recommendation(
                                  file.getFileName().toString(),
                                  literal.group(1),
                                  List.of(command.group(1).split(" "))))));
        }
      }
    }
    return found;
  }
}
