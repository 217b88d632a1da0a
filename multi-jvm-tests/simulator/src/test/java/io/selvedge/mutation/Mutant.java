// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.mutation;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A deliberate change to one source file that violates a property of the system.
 *
 * @param file the source file, relative to the project directory
 * @param from the text to replace, which must occur exactly once in the file, ignoring white space
 * @param test the source file of the test that must catch the mutant, or null if any test of the
 *     core may catch it
 */
record Mutant(String name, String breaks, Path file, String from, String to, @Nullable Path test) {
  private static final Pattern BLOCK = Pattern.compile("(?m)^## ");
  private static final Pattern TOKEN = Pattern.compile("\\w+|\\S");

  /** Reads a list of mutants. The header of {@code mutants.txt} describes the format. */
  static List<Mutant> read(Path list) throws IOException {
    var mutants = new ArrayList<Mutant>();
    for (var block : BLOCK.splitAsStream(Files.readString(list)).toList()) {
      if (!block.startsWith("#")) {
        mutants.add(parse(block));
      }
    }
    return mutants;
  }

  private static Mutant parse(String block) {
    var lines = block.lines().toList();
    var from = new ArrayList<String>();
    var to = new ArrayList<String>();
    Path test = null;
    for (var line : lines.subList(3, lines.size())) {
      if (line.startsWith("?")) {
        test = Path.of(line.substring(1).strip());
      } else if (line.startsWith("-")) {
        from.add(line.substring(1));
      } else if (line.startsWith("+")) {
        to.add(line.substring(1));
      } else if (!line.isBlank()) {
        throw new IllegalArgumentException("line does not start with ?, - or +: " + line);
      }
    }
    return new Mutant(
        lines.get(0).strip(),
        lines.get(1).strip(),
        Path.of(lines.get(2).strip()),
        String.join("\n", from),
        String.join("\n", to),
        test);
  }

  /** Returns the content of the source file with the mutation applied. */
  String source(Path project) throws IOException {
    var source = Files.readString(project.resolve(file));
    // The formatter may put white space between any two tokens.
    var tokens = TOKEN.matcher(from).results().map(token -> Pattern.quote(token.group()));
    var pattern = Pattern.compile(tokens.collect(joining("\\s*")));
    var matches = pattern.matcher(source).results().toList();
    if (matches.size() != 1) {
      throw new IOException(
          ("mutant %s: the text to replace does not occur exactly once in"
                  + " %s; update mutants.txt")
              .formatted(name, file));
    }
    var match = matches.getFirst();
    return source.substring(0, match.start()) + to + source.substring(match.end());
  }
}
