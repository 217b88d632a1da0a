// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.authority.files.AuthoritySettings;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.DurationArgument;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.JsonView;
import io.selvedge.enrollment.InvitationIssuer;
import io.selvedge.enrollment.InvitationState;
import io.selvedge.enrollment.JoinListener;
import io.selvedge.enrollment.NodeEnrolment;
import io.selvedge.enrollment.TokenAdmission;
import io.selvedge.enrollment.TokenSettings;
import io.selvedge.membership.TlsContexts;
import io.selvedge.membership.TlsStores;
import io.selvedge.node.settings.Identity;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Implements {@code selvedge invite}, which lets new hosts join the fabric as nodes that the manifests declare.
 */
@Command(
        name = "invite",
        description = {
            "Create one-time invitations that let hosts join the fabric, and wait" + " for the hosts to join.",
            "The command serves join requests until all invitations are used or" + " expired. Without NAME, it resumes serving the existing invitations."
        },
        footer = {
            "Run this on the cloud node that reads the manifests:",
            "  selvedge invite edge9",
            "  selvedge invite edge9 edge10 --valid 2d --address cloud.example.org",
            "To let the edges of a Kubernetes cluster join with their own service" + " account tokens:",
            "  selvedge invite --tokens"
        })
final class InviteCommand implements Callable<Integer> {
    private static final Duration LOOK = Duration.ofMillis(250);

    @Mixin private CloudNodeOptions node = new CloudNodeOptions();

    @Parameters(arity = "0..*", paramLabel = "NAME", description = "Nodes to invite. They must be declared in the manifests.")
    private List<String> names = List.of();

    @Option(
            names = "--valid",
            paramLabel = "TIME",
            defaultValue = "1h",
            description = "How long the invitations are valid, such as 30m, 12h or 2d (default:" + " ${DEFAULT-VALUE}).")
    private String valid = "";

    @Option(
            names = "--address",
            paramLabel = "HOST",
            description =
                    "Address at which new nodes reach this host (default: its" + " public addresses in the manifests).")
    private List<String> addresses = List.of();

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description =
                    "TCP port for join requests (default: the authority.tokens.port" + " setting, 7949).")
    private int port;

    @Option(
            names = "--tokens",
            description =
                    "Print the join command for edges that use Kubernetes tokens;" + " it contains no secret. With NAME, also allow these revoked" + " nodes to join again.")
    private boolean tokens;

    @Spec private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException, InterruptedException {
        node.requireItsNetwork();
        var settings = node.settings();
        var enrolment = node.enrolment();
        int usual = NodeSettings.port(settings.all(), "authority.tokens.port");
        if (port == 0) {
            port = usual;
        } else if (port != usual && settings.all().getBoolean("authority.tokens.accepted")) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "the running node already serves join requests on port %d; omit --port".formatted(usual));
        }
        if (tokens) {
            return showEntrance(settings, enrolment);
        }
        if (names.isEmpty() && expected(enrolment).isEmpty()) {
            out().println("there are no pending invitations; to create one, run: selvedge invite NAME");
            return ExitCode.DONE.code();
        }
        // Listen before printing the invitations, so that no host connects too early.
        var listener = listen(settings, enrolment);
        try {
            if (!names.isEmpty()) {
                invite(settings, enrolment);
            }
            boolean all = true;
            var expected = expected(enrolment);
            expected.addAll(names);
            while (!expected.isEmpty()) {
                if (listener == null) {
                    listener = listen(settings, enrolment);
                }
                Thread.sleep(LOOK);
                var still = expected(enrolment);
                expected.removeAll(still);
                for (var name : expected) {
                    all &= tell(name, enrolment) || (!names.isEmpty() && !names.contains(name));
                }
                if (listener == null && !names.isEmpty()) {
                    still.retainAll(names); // Another process is listening, and it waits for the
                                            // other invited nodes.
                } else if (!Collections.disjoint(expected, names)
                        && Collections.disjoint(still, names)
                        && !still.isEmpty()) {
                    out().printf(
                                    "still waiting for %s to join; if you stop this" + " command, run 'selvedge invite' to resume%n",
                                    String.join(", ", still));
                    out().flush();
                }
                expected = still;
            }
            return all ? ExitCode.DONE.code() : ExitCode.FAILED.code();
        } finally {
            if (listener != null) {
                listener.close();
            }
        }
    }

    /**
     * Returns the names of all nodes with a pending invitation, including invitations that other processes created.
     */
    private static SortedSet<String> expected(NodeEnrolment enrolment) throws IOException {
        var expected = new TreeSet<String>();
        for (var invited : enrolment.authority().invitations().all().values()) {
            if (invited.stands(Instant.now())) {
                expected.add(invited.node());
            }
        }
        return expected;
    }

    private int showEntrance(NodeSettings settings, NodeEnrolment enrolment) throws IOException {

        var accepted = TokenSettings.of(settings, AuthoritySettings.of(settings).folders());
        if (accepted == null) {
            throw new CommandException(
                    ExitCode.USAGE,
                    "token enrollment is disabled on this node; set" + " selvedge.node.authority.tokens.accepted = on and restart the" + " node");
        }
        var inviting = inviting(settings, enrolment);
        for (var name : names) {
            inviting.readmit(name, Instant.now());
            out().printf(
                            "%s can join again with a token issued from now on;" + " first remove the directory with the revoked keys from" + " its host%n",
                            name);
        }
        var entrance = inviting.entrance();
        out().printf(
                        "run this on each edge, with a token of service account %s" + " for audience %s:%n%n  selvedge join %s --token-file" + " FILE%n",
                        accepted.serviceAccount(),
                        TokenSettings.audience(entrance.fabric()),
                        entrance.text());
        return ExitCode.DONE.code();
    }

    private InvitationIssuer inviting(NodeSettings settings, NodeEnrolment enrolment)
            throws IOException {
        return new InvitationIssuer(
                enrolment,
                reachable(settings.name(), enrolment),
                Identity.load(settings.enrolment()).grant().ikeKey());
    }

    private void invite(NodeSettings settings, NodeEnrolment enrolment) throws IOException {
        var inviting = inviting(settings, enrolment);
        var time = DurationArgument.parse(valid);
        for (var name : names) {
            var invitation = inviting.invite(name, time, Instant.now());
            out().printf(
                            "the invitation for %s is valid until %s; run this on" + " its host as root:%n%n  selvedge join %s%n%n",
                            name, JsonView.time(invitation.until()), invitation.token());
        }
        out().flush();
    }

    private List<String> reachable(String self, NodeEnrolment enrolment) throws IOException {
        var hosts =
                addresses.isEmpty()
                        ? InvitationIssuer.hosts(self, enrolment.standing())
                        : addresses;
        if (hosts.isEmpty()) {
            throw new CommandException(
                    ExitCode.USAGE,
                    ("node %s has no public address in the manifests; use --address" + " to specify where new nodes can reach it")
                            .formatted(self));
        }
        return hosts.stream().map(host -> host + ":" + port).toList();
    }

    /**
     * Starts serving join requests. Returns null if another process is already listening, in which case that process serves all invitations.
     */
    private @Nullable JoinListener listen(NodeSettings settings, NodeEnrolment enrolment)
            throws IOException {
        return JoinListener.open(
                new InetSocketAddress(port),
                TlsContexts.of(TlsStores.in(settings.enrolment())),
                enrolment,
                TokenAdmission.NONE,
                InstantSource.system());
    }

    /**
     * Prints the outcome of a node's invitation, and returns whether the node joined.
     */
    private boolean tell(String name, NodeEnrolment enrolment) throws IOException {
        var invited = enrolment.authority().invitations().of(name).orElse(null);
        out().println(outcome(name, invited));
        out().flush();
        return invited != null && invited.hasJoined();
    }

    private static String outcome(String name, @Nullable InvitationState invited) {
        if (invited == null || invited.usedBy() == null) {
            return "%s did not join: its invitation expired or was revoked".formatted(name);
        }
        return invited.hasJoined()
                ? "%s joined with key %.8s".formatted(name, invited.usedBy())
                : ("%s sent a join request with key %.8s but never confirmed the" + " response. If its host has no enrollment directory, run 'selvedge" + " revoke %s' and invite it again")
                        .formatted(name, invited.usedBy(), name);
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }
}
