// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandSummary;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.disk.AtomicFile;
import io.selvedge.join.Invitation;
import io.selvedge.join.InvitationJoin;
import io.selvedge.join.JoinEndpoint;
import io.selvedge.join.JoinRefused;
import io.selvedge.join.TokenJoining;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Role;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code selvedge join}: this machine becomes a node. */
@Command(
        name = "join",
        description = {
            "Make this machine the node that an invitation names. Its private keys are made here, and",
            "never leave it; settings are written beside them, unless there are some. Whatever interrupts",
            "this, the same again goes on."
        },
        footer = {
            "With what 'selvedge invite' printed on the cloud node:",
            "  selvedge join selvedge-join-bm9kZT1lZGdlOQ",
            "Hidden from this machine's other users, read from the standard input:",
            "  selvedge join -",
            "In a pod of an edge, with what 'selvedge invite --tokens' printed:",
            "  selvedge join selvedge-join-YXNrPTE5Mg --token-file /var/run/secrets/selvedge/token"
        })
public final class JoinCommand implements Callable<Integer> {
    private static final int TOKEN_MAX = 16 * 1024;

    @Parameters(
            paramLabel = "INVITATION",
            description = "What 'selvedge invite' printed; '-' reads it from the standard input.")
    private String token = "";

    @Option(
            names = "--folder",
            paramLabel = "FOLDER",
            defaultValue = "/etc/selvedge/enrolment",
            description =
                    "New; what the node starts from is put there (default: ${DEFAULT-VALUE}).")
    private Path folder = Path.of("");

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            description =
                    "Join as the Node that this token of Kubernetes' is bound to, unless that is done.")
    private @Nullable Path tokenFile;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        var text = token.equals("-") ? typed() : token;
        var entrance = JoinEndpoint.parse(text);
        try {
            if (tokenFile == null) {
                var joining = new InvitationJoin(Invitation.parse(text), folder);
                setUp(entrance, Files.exists(folder) ? granted(joining) : joining.join());
                joining.settle();
            } else {
                setUp(entrance, new TokenJoining(entrance, tokenFile, folder).join());
            }
            return ExitCode.DONE.code();
        } catch (JoinRefused refused) {
            throw new CommandException(
                    ExitCode.REFUSED, String.valueOf(refused.getMessage()), refused);
        }
    }

    private void setUp(JoinEndpoint entrance, NodeGrant grant) throws IOException {
        var next = next(grant.name(), grant.roles().contains(Role.CLOUD));
        var roles = grant.roles().stream().map(Role::toString).collect(Collectors.joining(" "));
        CommandSummary.print(
                spec.commandLine().getOut(),
                "this machine is %s of %s: %s, %s; its keys are in %s"
                        .formatted(
                                grant.name(),
                                entrance.fabric(),
                                roles,
                                grant.fabricAddress(),
                                folder),
                next.toArray(String[]::new));
    }

    /** What was granted to this machine, if it was interrupted before its settings were written. */
    private NodeGrant granted(InvitationJoin joining) throws IOException {
        if (joining.isFulfilled()) {
            return Identity.load(folder).grant();
        }
        throw new CommandException(
                ExitCode.FAILED,
                "this machine is a node already, by %s: if its keys were revoked, remove that folder, and do the same again"
                        .formatted(folder));
    }

    private Path config() {
        return folder.toAbsolutePath().resolveSibling("node.conf");
    }

    private List<String> next(String node, boolean cloud) throws IOException {
        var next = new ArrayList<String>();
        if (cloud) {
            next.add(
                    "a cloud node also needs the authority's key, which no invitation gives: bring authority.key from another one into %s, over a way that nobody else reads"
                            .formatted(folder));
        }
        var config = config();
        var settings =
                "selvedge.node { name = %s, data-dir = /var/lib/selvedge/node, enrolment = \"%s\" }"
                        .formatted(node, folder.toAbsolutePath());
        if (!Files.exists(config)) {
            AtomicFile.write(config, settings + "\n");
        } else if (!isFor(node, config)) {
            next.add("%s is there already, and needs: %s".formatted(config, settings));
        }
        next.add("to have it start at each boot: selvedge node install --config " + config);
        return next;
    }

    /** Whether settings that are there start the node that this machine is now. */
    private boolean isFor(String node, Path config) {
        try {
            var settings = NodeSettings.load(config);
            return settings.name().equals(node)
                    && settings.enrolment().toAbsolutePath().equals(folder.toAbsolutePath());
        } catch (IllegalArgumentException wrong) {
            return false;
        }
    }

    private static String typed() throws IOException {
        return new String(System.in.readNBytes(TOKEN_MAX), StandardCharsets.UTF_8);
    }
}
