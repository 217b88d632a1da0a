// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.OutputOption;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

class TargetOptionAppenderTest {
    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    /**
     * A test command that prints its argument and then fails with the same text. It accepts the
     * options that select a fabric.
     */
    @SuppressWarnings("UnusedVariable") // picocli accesses the fields by reflection
    @Command(name = "print")
    private static final class PrintCommand implements Runnable {
        @Spec private CommandSpec spec = CommandSpec.create();
        @Mixin private NodeSocketClient node = new NodeSocketClient();
        @Mixin private OutputOption output = new OutputOption();

        @Option(names = "--lab")
        private @Nullable String lab;

        @Parameters(arity = "1..*")
        private String[] text = {};

        @Override
        public void run() {
            spec.commandLine().getOut().println(text[0]);
            throw new CommandException(ExitCode.FAILED, text[0]);
        }
    }

    @Test
    void leavesCommandsForTheHostClusterUnchanged() {
        for (var text :
                List.of(
                        "run 'selvedge print a' on the host",
                        "run 'selvedge print a' on host beijing",
                        "to join again, run on the host: selvedge print a")) {
            assertPrinted(text, text);
        }
    }

    @Test
    void addsFabricOptionToSuggestedCommands() {
        assertPrinted(
                "see 'selvedge print it', or ask", "see 'selvedge print it --lab demo', or ask");
        assertPrinted(
                "to see why: selvedge print a b", "to see why: selvedge print a b --lab demo");
        assertPrinted(
                "in a pod: selvedge print a -- ls", "in a pod: selvedge print a --lab demo -- ls");
        assertPrinted(
                "run 'selvedge print a > new.yaml'",
                "run 'selvedge print a --lab demo > new.yaml'");
    }

    @Test
    void keepsHintWhenOptionIsUnsupportedOrAlreadyPresent() {
        assertPrinted("see 'selvedge version'", "see 'selvedge version'");
        assertPrinted("see 'selvedge print --lab b'", "see 'selvedge print --lab b'");
        assertPrinted("selvedge prints: all is well", "selvedge prints: all is well");
    }

    @Test
    void leavesStdoutUnchangedWithJsonOutput() {
        run("print", "see 'selvedge print'", "--socket", "/s", "-o", "json");
        assertThat(out).hasToString("see 'selvedge print'\n");
        assertThat(err).hasToString("selvedge: see 'selvedge print --socket /s'\n");
    }

    private void assertPrinted(String text, String printed) {
        run("print", "--lab", "demo", "--", text);
        assertThat(out).hasToString(printed + "\n");
        assertThat(err).hasToString("selvedge: " + printed + "\n");
    }

    private void run(String... args) {
        out.getBuffer().setLength(0);
        err.getBuffer().setLength(0);
        NodeMain.commandLine(new LazySubcommands(List.of("print"), _ -> new PrintCommand()), args)
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(err))
                .execute(args);
    }
}
