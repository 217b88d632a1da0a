// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.devtools;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.cli.Selvedge;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.node.testing.JsonSchemas;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks the exit codes and JSON schemas documented in {@code docs/reference/cli.md} against the
 * CLI.
 */
class CommandsPageTest {
    static {
        DevTools.install();
    }

    private static final Path PAGE = Path.of("../../docs/reference/cli.md");

    @Test
    void documentsAllExitCodes() throws IOException {
        assertThat(
                        findAll(
                                "(?m)^\\| (\\d+) \\| (.+) \\|$",
                                row -> row.group(1) + " " + row.group(2)))
                .isEqualTo(
                        Arrays.stream(ExitCode.values())
                                .map(each -> each.code() + " " + each.meaning())
                                .toList());
    }

    @Test
    void linksSchemaForEachCommandWithOutputOption() throws IOException {
        var tables =
                CommandsTest.withSubcommands(Selvedge.commandLine())
                        .map(line -> line.getCommandSpec())
                        .filter(command -> command.findOption("--output") != null)
                        .map(command -> command.qualifiedName())
                        .sorted()
                        .toList();
        assertThat(findAll("(?m)^\\| `(selvedge .+?)` \\| \\[", row -> row.group(1)))
                .isEqualTo(tables);
        assertThat(findAll("]\\((.+?)\\)", link -> link.group(1).replaceFirst("#.*", "")))
                .allSatisfy(link -> assertThat(PAGE.resolveSibling(link)).exists());
    }

    @Test
    void versionJsonMatchesSchema() {
        var out = new StringWriter();
        Selvedge.commandLine().setOut(new PrintWriter(out)).execute("version", "-o", "json");
        assertThat(JsonSchemas.violations("version.schema.json", out.toString())).isEmpty();
    }

    private static List<String> findAll(
            String pattern, java.util.function.Function<MatchResult, String> part)
            throws IOException {
        Stream<MatchResult> all =
                Pattern.compile(pattern).matcher(Files.readString(PAGE)).results();
        return all.map(part).toList();
    }
}
