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

/** {@code selvedge invite}: has machines join under names of the manifests. */
@Command(
        name = "invite",
        description = {
            "Print an invitation for each node, and answer until all that were invited have joined, or",
            "their time is over. Each lets one machine in, once. Without a name, go on answering."
        },
        footer = {
            "On the cloud node that reads the manifests:",
            "  selvedge invite edge9",
            "  selvedge invite edge9 edge10 --valid 2d --address cloud.example.org",
            "For all edges of a Kubernetes cluster, each by a token of its own:",
            "  selvedge invite --tokens"
        })
final class InviteCommand implements Callable<Integer> {
    private static final Duration LOOK = Duration.ofMillis(250);

    @Mixin private CloudNodeOptions node = new CloudNodeOptions();

    @Parameters(arity = "0..*", paramLabel = "NAME", description = "Nodes of the manifests.")
    private List<String> names = List.of();

    @Option(
            names = "--valid",
            paramLabel = "TIME",
            defaultValue = "1h",
            description = "How long they may be used: 30m, 12h, 2d (default: ${DEFAULT-VALUE}).")
    private String valid = "";

    @Option(
            names = "--address",
            paramLabel = "HOST",
            description =
                    "Where new nodes reach this machine; else its public addresses of the manifests.")
    private List<String> addresses = List.of();

    @Option(
            names = "--port",
            paramLabel = "PORT",
            description =
                    "TCP, on which they are answered (default: authority.tokens.port of the settings, 7949).")
    private int port;

    @Option(
            names = "--tokens",
            description =
                    "Print what edges need to join by Kubernetes' tokens; it is no secret. Names are of revoked ones that may again.")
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
                    "the node itself answers, on port %d: leave --port out".formatted(usual));
        }
        if (tokens) {
            return showEntrance(settings, enrolment);
        }
        if (names.isEmpty() && expected(enrolment).isEmpty()) {
            out().println("nobody is invited: name a node of the manifests");
            return ExitCode.DONE.code();
        }
        // Before anybody hears of it, so that nobody comes too soon.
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
                    still.retainAll(names); // Who answers stays for the others.
                } else if (!Collections.disjoint(expected, names)
                        && Collections.disjoint(still, names)
                        && !still.isEmpty()) {
                    out().printf(
                                    "still answering for %s; if you end this, 'selvedge invite' goes on%n",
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

    /** Who may still come, by whomever invited. */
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
                    "this node accepts no tokens: set selvedge.node.authority.tokens.accepted = on, and restart it");
        }
        var inviting = inviting(settings, enrolment);
        for (var name : names) {
            inviting.readmit(name, Instant.now());
            out().printf(
                            "tokens of %s count that are issued from now on; on its machine, remove the folder with the revoked keys%n",
                            name);
        }
        var entrance = inviting.entrance();
        out().printf(
                        "on each edge, with a token of the service account %s for the audience %s:%n%n  selvedge join %s --token-file FILE%n",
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
                            "%s may join until %s; on its machine, as root:%n%n  selvedge join %s%n%n",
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
                    "the manifests give %s no public address: say with --address where new nodes reach it"
                            .formatted(self));
        }
        return hosts.stream().map(host -> host + ":" + port).toList();
    }

    /** Null while another process answers: then that one does it for all. */
    private @Nullable JoinListener listen(NodeSettings settings, NodeEnrolment enrolment)
            throws IOException {
        return JoinListener.open(
                new InetSocketAddress(port),
                TlsContexts.of(TlsStores.in(settings.enrolment())),
                enrolment,
                TokenAdmission.NONE,
                InstantSource.system());
    }

    /** Says what became of an invitation; false when nobody joined by it. */
    private boolean tell(String name, NodeEnrolment enrolment) throws IOException {
        var invited = enrolment.authority().invitations().of(name).orElse(null);
        out().println(outcome(name, invited));
        out().flush();
        return invited != null && invited.hasJoined();
    }

    private static String outcome(String name, @Nullable InvitationState invited) {
        if (invited == null || invited.usedBy() == null) {
            return "nobody joined as %s: its invitation has ended".formatted(name);
        }
        return invited.hasJoined()
                ? "%s joined, with the key %.8s".formatted(name, invited.usedBy())
                : "%s came with the key %.8s, and never said that it has its answer: if it has no folder, 'selvedge revoke %s' and invite it again"
                        .formatted(name, invited.usedBy(), name);
    }

    private PrintWriter out() {
        return spec.commandLine().getOut();
    }
}
