// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import com.typesafe.config.ConfigUtil;
import io.selvedge.host.PlainQuestion;
import io.selvedge.socket.LineServer;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Commands as people type them, to a cloud node that has something to tell of each kind. */
final class CommandRehearsal {
    private static final String SOMETHING =
            """
            {"status":200,"body":{"at":"2026-01-01T00:00:00Z","from":"a","to":"b",
             "subjects":["x/a","x/b"],"milliseconds":[1.5],
             "nodes":[{"node":"a","name":"a","subject":"x/a","health":"carries","roles":["edge"],
              "since":"2026-01-01T00:00:00Z","wrong":["so"],"tunnels":1,"current":true}],
             "tunnels":[{"low":"a","high":"b","state":"lost","ends":[{"detail":"so"}]}],
             "entries":[{"sequence":1,"happened":"2026-01-01T00:00:00Z","says":"so",
              "cause":{"rule":"so","records":["x"]}}],
             "ways":[{"from":"a","to":"b","links":[{"link":"path","state":"weak","says":"so"}]}]}}
            """
                    .replace("\n", "");

    private static final List<String> TYPED =
            List.of("status", "explain a b", "why-not a b", "doctor", "history a", "ping a b");

    private CommandRehearsal() {}

    static void play(Path folder) throws IOException {
        var socket = folder.resolve("node.sock");
        var config =
                Files.writeString(
                        folder.resolve("node.conf"),
                        """
                        # Each kind of value.
                        selvedge.node { name = a, data-dir = %s, lan { port = 1, announce = true }, uplinks = [] }
                        selvedge.node.reconcile.interval = 1 s
                        """
                                .formatted(ConfigUtil.quoteString(folder.toString())));
        try (var _ = LineServer.open(socket, LineServer.Answers.of(_ -> SOMETHING))) {
            play("help");
            play("version -o json");
            for (var line : TYPED) {
                play(line + " --config " + config);
            }
        }
    }

    private static void play(String line) {
        var arguments = line.split(" ");
        var nobody = new PrintWriter(Writer.nullWriter());
        var question = PlainQuestion.of(arguments);
        var answer = question == null ? null : Selvedge.answer(question);
        int code =
                question == null || answer == null
                        ? Selvedge.commandLine(arguments).setOut(nobody).execute(arguments)
                        : question.print(answer, nobody, nobody, Selvedge::commandLine);
        if (code > 1) {
            throw new IllegalStateException("'%s' ended with %d".formatted(line, code));
        }
    }
}
