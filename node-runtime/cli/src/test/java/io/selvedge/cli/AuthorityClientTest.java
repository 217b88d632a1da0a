// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchException;

import io.selvedge.cli.node.NodeSocket;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.Failure;
import io.selvedge.socket.LineServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

class AuthorityClientTest {
    @TempDir private Path folder;

    @Command
    private record Asking(@Mixin AuthorityClient client) {}

    @Test
    void onAHostItsOwnNodeIsAsked() throws IOException {
        var installed = node("installed");
        var other = node("other");
        try (var _ = answering("installed");
                var _ = answering("other")) {
            assertThat(asked(installed)).isEqualTo("installed");
            assertThat(asked(installed, "--config", other.toString())).isEqualTo("other");
            assertThat(asked(installed, "--socket", folder.resolve("other/node.sock").toString()))
                    .isEqualTo("other");
        }
    }

    @Test
    void nobodyToAskIsSaid() {
        var said = new StringWriter();
        var failure = catchException(() -> asked(folder.resolve("none")));

        assertThat(Failure.print(failure, new PrintWriter(said))).isEqualTo(ExitCode.USAGE.code());
        assertThat(said.toString()).contains("--config").hasLineCount(1);
    }

    @Test
    void aNodeIsAskedThoughItsSettingsAreWrongByNow() throws IOException {
        var installed =
                Files.writeString(
                        node("edited"),
                        "\nselvedge.node.control-port = none",
                        StandardOpenOption.APPEND);
        try (var _ = answering("edited")) {
            assertThat(asked(installed)).isEqualTo("edited");
        }
    }

    @Test
    void soIsOneWhoseFolderIsPutTogether() throws IOException {
        var installed =
                Files.writeString(
                        node("parts"),
                        "\nbase = \"%s\"\nselvedge.node.data-dir = ${base}/parts".formatted(folder),
                        StandardOpenOption.APPEND);
        try (var _ = answering("parts")) {
            assertThat(asked(installed)).isEqualTo("parts");
        }
    }

    private Path node(String name) throws IOException {
        var data = Files.createDirectory(folder.resolve(name));
        return Files.writeString(
                folder.resolve(name + ".conf"),
                "selvedge.node { name = edge1, data-dir = \"%s\", enrolment = x }".formatted(data));
    }

    private LineServer answering(String name) throws IOException {
        var answer = "{\"status\":200,\"body\":{\"node\":\"%s\"}}".formatted(name);
        return LineServer.open(
                folder.resolve(name + "/node.sock"), LineServer.Answers.of(_ -> answer));
    }

    private static @Nullable Object asked(Path installed, String... args) throws IOException {
        var client = new AuthorityClient(new NodeSocket(installed), null);
        new CommandLine(new Asking(client)).parseArgs(args);
        return client.get("/v1/status", Map.of()).get("node");
    }
}
