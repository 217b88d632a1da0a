// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import io.selvedge.apply.LocalAuthorityPaths;
import io.selvedge.apply.ProposedChange;
import io.selvedge.authority.clusterset.ClusterSetState;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandGroup;
import io.selvedge.cli.support.CommandResultPrinter;
import io.selvedge.cli.support.DryRunOption;
import io.selvedge.cli.support.DurationArgument;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.JsonFieldReader;
import io.selvedge.cli.support.OutputOption;
import io.selvedge.cli.support.TextTable;
import io.selvedge.cli.support.WatchOption;
import io.selvedge.enrollment.ClusterInventory;
import io.selvedge.enrollment.ClusterInventoryEntry;
import io.selvedge.enrollment.ClusterInventoryEntry.Stage;
import io.selvedge.enrollment.ClusterInvitations;
import io.selvedge.enrollment.ClusterJoin;
import io.selvedge.enrollment.InvitationIssuer;
import io.selvedge.enrollment.NodeEnrollment;
import io.selvedge.intent.directory.ManifestChange;
import io.selvedge.join.ClusterToken;
import io.selvedge.join.JoinRejectedException;
import io.selvedge.join.JoinServerInfo;
import io.selvedge.model.Cidr;
import io.selvedge.node.settings.NodeIdentity;
import io.selvedge.node.settings.NodeSettings;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code selvedge cluster}, which connects clusters to a cluster set. */
@Command(
        name = "cluster",
        description = {
            "Invite, join, list and remove other clusters.",
            "Run these commands on the cloud node that reads the manifests. See docs/how-to/connect-clusters.md."
        },
        footer = {
            "  selvedge cluster invite shanghai",
            "  selvedge cluster join TOKEN",
            "  selvedge cluster list"
        },
        subcommands = {
            ClusterCommand.Invite.class,
            ClusterCommand.Join.class,
            ClusterCommand.ListClusters.class,
            ClusterCommand.Remove.class,
            ClusterCommand.Leave.class,
            ClusterCommand.Release.class
        })
final class ClusterCommand extends CommandGroup {

    /** The options and the error handling that all subcommands share. */
    abstract static class Subcommand implements Callable<Integer> {
        @Mixin ManifestSourceOptions source = new ManifestSourceOptions();
        @Mixin OutputOption output = new OutputOption();
        @Spec CommandSpec spec = CommandSpec.create();

        abstract void run(LocalAuthorityPaths location, NodeEnrollment enrollment)
                throws IOException, InterruptedException;

        @Override
        public final Integer call() throws IOException, InterruptedException {
            var location = source.location();
            try {
                run(location, CloudNodeOptions.enrollment(location));
                return ExitCode.DONE.code();
            } catch (JoinRejectedException rejected) {
                throw new CommandException(
                        ExitCode.REFUSED, String.valueOf(rejected.getMessage()), rejected);
            } catch (ConnectException unreachable) {
                throw new CommandException(
                        ExitCode.UNREACHABLE,
                        String.valueOf(unreachable.getMessage()),
                        unreachable);
            }
        }

        static SortedMap<String, ClusterInventoryEntry> inventory(
                LocalAuthorityPaths location, NodeEnrollment enrollment) throws IOException {
            return ClusterInventory.read(
                    enrollment,
                    CloudNodeOptions.runningAuthority(location.node()).storedRecords(),
                    Instant.now());
        }

        /** Prints the new state of a membership. */
        void print(String cluster, String host, Stage stage, String message, String... nextSteps) {
            var out = spec.commandLine().getOut();
            if (output.isStructured()) {
                output.print(
                        out,
                        () -> "",
                        () ->
                                new TreeMap<>(
                                        Map.of(
                                                "cluster",
                                                cluster,
                                                "host",
                                                host,
                                                "state",
                                                stage.toString())));
            } else {
                CommandResultPrinter.print(out, message, nextSteps);
            }
        }
    }

    /** A subcommand that changes the cluster set. */
    abstract static class ChangingSubcommand extends Subcommand {
        @Mixin DryRunOption dryRun = new DryRunOption();

        /** Prints the result of a dry run, on standard error if the output is structured. */
        void preview(String action) {
            var line = spec.commandLine();
            dryRun.report(output.isStructured() ? line.getErr() : line.getOut(), action);
        }

        void leave(NodeEnrollment enrollment) throws IOException {
            var self = enrollment.authority().fabric();
            var host = enrollment.authority().clusterSet().read().state().host();
            if (dryRun.isSet() && host != null && !host.left()) {
                preview("would leave the cluster set of host " + host.name());
                return;
            }
            if (host == null
                    || dryRun.isSet()
                    || !new ClusterJoin(enrollment, InstantSource.system()).leave()) {
                throw new CommandException(
                        ExitCode.NOT_FOUND,
                        "%s is not a member of another cluster's cluster set; on a host, remove each member with 'selvedge cluster remove NAME'"
                                .formatted(self));
            }
            print(
                    self,
                    host.name(),
                    Stage.LEFT,
                    "%s left the cluster set of host %s".formatted(self, host.name()),
                    "if the host was unreachable, run on the host: selvedge cluster remove " + self,
                    "the pod CIDRs of the other clusters remain blocked; to unblock them, run: selvedge cluster release",
                    "to join again, run on the host: selvedge cluster invite " + self);
        }
    }

    @Command(
            name = "invite",
            description = {
                "Print a one-time token with which another cluster joins this cluster.",
                "An unused token is printed again until it expires. With a directory of manifests, the command"
                        + " adds an empty Cluster if there is none. The running cloud node serves the join."
            },
            footer = {
                "  selvedge cluster invite shanghai",
                "  selvedge cluster invite shanghai --valid 2d --address cloud.example.org"
            })
    static final class Invite extends ChangingSubcommand {
        private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
        private static final Duration TIMEOUT = Duration.ofSeconds(5);

        @Parameters(paramLabel = "NAME", description = "Name of the other cluster's Fabric.")
        private String name = "";

        @Option(
                names = "--valid",
                paramLabel = "TIME",
                description =
                        "Replace the token with a new token that is valid for this time, such as 30m or 2d (default: 12h).")
        private @Nullable String valid;

        @Option(
                names = "--address",
                paramLabel = "HOST",
                description =
                        "Address at which the other cluster reaches this node (default: its public addresses in the manifests).")
        private List<String> addresses = List.of();

        /** A condition that the running cloud node is expected to satisfy within seconds. */
        private interface Condition {
            boolean isTrue() throws IOException;
        }

        @Override
        void run(LocalAuthorityPaths location, NodeEnrollment enrollment)
                throws IOException, InterruptedException {
            var invitations = new ClusterInvitations(enrollment.authority());
            var validity = valid == null ? null : DurationArgument.parse(valid);
            invitations.requireInvitable(name, validity);
            // A member that has just left remains connected for a few seconds.
            if (!await(
                    () ->
                            Stream.ofNullable(inventory(location, enrollment).get(name))
                                    .noneMatch(ClusterInventoryEntry::isConnected))) {
                throw new CommandException(
                        ExitCode.REFUSED,
                        "cluster %s is already a member; to let it join again, first run 'selvedge cluster remove %s'"
                                .formatted(name, name));
            }
            var server = server(location.node(), enrollment);
            if (dryRun.isSet()) {
                preview("would print a token with which cluster %s can join".formatted(name));
                return;
            }
            declare(location, enrollment);
            var token = invitations.invite(name, server, validity, Instant.now());
            if (!await(invitations::isServed)) {
                warn(
                        "the cloud node is not serving the join port yet; start the node, or run 'selvedge doctor'");
            }
            var conflict =
                    invitations.portConflict(
                            NodeSettings.port(location.node().all(), "authority.tokens.port"));
            if (!conflict.isEmpty()) {
                warn(conflict);
            }
            var member = enrollment.authority().clusterSet().read().state().members().get(name);
            if (member != null && !member.removed()) {
                warn(
                        "%s is a member that is not connected; the cluster that uses this token replaces it"
                                .formatted(name));
            }
            var until = token.invitation().expiresAt();
            output.print(
                    spec.commandLine().getOut(),
                    () ->
                            "the token for cluster %s is valid until %s; run this on its cloud node:%n%n  selvedge cluster join %s%n"
                                    .formatted(name, JsonFieldReader.time(until), token.text()),
                    () ->
                            new TreeMap<>(
                                    Map.of(
                                            "cluster",
                                            name,
                                            "host",
                                            token.host(),
                                            "token",
                                            token.text(),
                                            "expiresAt",
                                            until.toString())));
        }

        private JoinServerInfo server(NodeSettings node, NodeEnrollment enrollment)
                throws IOException {
            var hosts =
                    addresses.isEmpty()
                            ? InvitationIssuer.hosts(node.name(), enrollment.effectiveIntent())
                            : addresses;
            if (hosts.isEmpty()) {
                throw new CommandException(
                        ExitCode.USAGE,
                        "node %s has no public address in the manifests; use --address to specify where the other cluster can reach it"
                                .formatted(node.name()));
            }
            int port = NodeSettings.port(node.all(), "authority.tokens.port");
            return new InvitationIssuer(
                            enrollment,
                            hosts.stream().map(host -> ClusterToken.address(host, port)).toList(),
                            NodeIdentity.load(node.enrollment()).grant().ikeKey())
                    .endpoint();
        }

        /**
         * Adds the Cluster to a directory of manifests, or waits for it to arrive from Kubernetes.
         */
        private void declare(LocalAuthorityPaths location, NodeEnrollment enrollment)
                throws IOException, InterruptedException {
            Condition declared =
                    () -> enrollment.effectiveIntent().clusterSet().clusters().containsKey(name);
            if (location.directories().cluster() != null) {
                if (!await(declared)) {
                    throw new CommandException(
                            ExitCode.NOT_FOUND,
                            "Kubernetes has no valid Cluster named %s; create it with kubectl, or run 'kubectl selvedge cluster invite %s'"
                                    .formatted(name, name));
                }
            } else if (!declared.isTrue()) {
                var file = "cluster-%s.yaml".formatted(name);
                if (Files.exists(location.directories().intent().resolve(file))) {
                    throw new CommandException(
                            ExitCode.REFUSED,
                            "%s exists, but declares no valid Cluster named %s; run 'selvedge get' to see its errors"
                                    .formatted(file, name));
                }
                var manifest =
                        "apiVersion: fabedge.io/v1alpha1\nkind: Cluster\nmetadata:\n  name: \"%s\"\n"
                                .formatted(name);
                var change = ManifestChange.put(file, manifest.getBytes(StandardCharsets.UTF_8));
                var _ = ProposedChange.of(location, change).desired();
                // A token from before the Cluster was deleted must not become usable again.
                new ClusterInvitations(enrollment.authority()).cancel(name);
                change.applyTo(location.directories().intent());
            }
        }

        private static boolean await(Condition condition) throws IOException, InterruptedException {
            long deadline = System.nanoTime() + TIMEOUT.toNanos();
            while (!condition.isTrue()) {
                if (System.nanoTime() - deadline > 0) {
                    return false;
                }
                Thread.sleep(POLL_INTERVAL);
            }
            return true;
        }

        private void warn(String message) {
            spec.commandLine().getErr().println("warning: " + message);
            spec.commandLine().getErr().flush();
        }
    }

    @Command(
            name = "join",
            description = {
                "Join this cluster to the cluster set of the host that issued the token.",
                "Existing tunnels and keys do not change. If the command is interrupted, run it again."
            },
            footer = {"  selvedge cluster join TOKEN"})
    static final class Join extends ChangingSubcommand {
        private static final int TOKEN_BYTES_MAX = 16 * 1024;

        @Parameters(
                paramLabel = "TOKEN",
                description =
                        "Token from 'selvedge cluster invite', or - to read it from standard input.")
        private String text = "";

        @Override
        void run(LocalAuthorityPaths location, NodeEnrollment enrollment) throws IOException {
            var token =
                    ClusterToken.parse(
                            text.equals("-")
                                    ? new String(
                                            System.in.readNBytes(TOKEN_BYTES_MAX),
                                            StandardCharsets.UTF_8)
                                    : text);
            if (dryRun.isSet()) {
                preview(
                        "would ask host %s to admit cluster %s"
                                .formatted(token.host(), token.cluster()));
                return;
            }
            source.requireLabNetwork();
            new ClusterJoin(enrollment, InstantSource.system()).join(token);
            print(
                    token.cluster(),
                    token.host(),
                    Stage.JOINED,
                    "%s joined the cluster set of host %s".formatted(token.cluster(), token.host()),
                    "to connect pods, create a Community on the host with the members %s.connector and %s.connector"
                            .formatted(token.host(), token.cluster()),
                    "to check the connection, run: selvedge cluster list");
        }
    }

    @Command(
            name = "list",
            description =
                    "List this cluster and the other known clusters with their membership and connection.",
            footer = {"  selvedge cluster list", "  selvedge cluster list -o json"})
    static final class ListClusters extends Subcommand {
        @Mixin private WatchOption watch = new WatchOption();

        @Override
        void run(LocalAuthorityPaths location, NodeEnrollment enrollment) throws IOException {
            watch.run(spec, output, out -> list(out, inventory(location, enrollment).values()));
        }

        private ExitCode list(PrintWriter out, Collection<ClusterInventoryEntry> clusters) {
            output.print(
                    out,
                    () -> text(clusters),
                    () -> Map.of("clusters", clusters.stream().map(ListClusters::fields).toList()));
            return ExitCode.DONE;
        }

        private static String text(Collection<ClusterInventoryEntry> clusters) {
            var table =
                    new TextTable(
                            "CLUSTER",
                            "ROLE",
                            "STATE",
                            "CONNECTION",
                            "POD CIDRS",
                            "ZONE",
                            "REGION",
                            "COMMUNITIES");
            var notes = new StringBuilder();
            for (var each : clusters) {
                table.row(
                        each.name(),
                        role(each),
                        each.stage().toString(),
                        connection(each),
                        each.podCidrs().stream()
                                .map(Cidr::toString)
                                .collect(Collectors.joining(",")),
                        each.zone(),
                        each.region(),
                        String.join(",", each.communities()));
                Stream.of(each.problem(), each.unroutedNote(), each.unreachableHostNote())
                        .filter(note -> !note.isEmpty())
                        .forEach(note -> notes.append("%s: %s%n".formatted(each.name(), note)));
                var expiry = each.tokenExpiresAt();
                if (expiry != null) {
                    notes.append(
                            "%s: the token is valid until %s%n"
                                    .formatted(each.name(), JsonFieldReader.time(expiry)));
                }
            }
            return table + (notes.isEmpty() ? "" : "\n" + notes);
        }

        private static String role(ClusterInventoryEntry cluster) {
            return cluster.isHost()
                    ? "host"
                    : cluster.stage() == Stage.JOINED || cluster.stage() == Stage.PENDING
                            ? "member"
                            : "";
        }

        private static String connection(ClusterInventoryEntry cluster) {
            var route = cluster.route();
            return cluster.isSelf()
                    ? "local"
                    : route == null ? "" : route.name().toLowerCase(Locale.ROOT);
        }

        private static Map<String, @Nullable Object> fields(ClusterInventoryEntry cluster) {
            var expiry = cluster.tokenExpiresAt();
            var fields = new LinkedHashMap<String, @Nullable Object>();
            fields.put("name", cluster.name());
            fields.put("role", role(cluster));
            fields.put("state", cluster.stage().toString());
            fields.put("connection", connection(cluster));
            fields.put("podCIDRs", cluster.podCidrs().stream().map(Cidr::toString).toList());
            fields.put("zone", cluster.zone());
            fields.put("region", cluster.region());
            fields.put("communities", List.copyOf(cluster.communities()));
            fields.put("tokenExpiresAt", expiry == null ? null : expiry.toString());
            fields.put("problem", cluster.problem());
            return fields;
        }
    }

    @Command(
            name = "remove",
            description = {
                "End the membership of a cluster and cancel its token.",
                "The other cluster need not be reachable. On a member, specify its own name or the host's name to leave the cluster set."
            },
            footer = {"  selvedge cluster remove shanghai"})
    static final class Remove extends ChangingSubcommand {
        @Parameters(paramLabel = "NAME", description = "Name of the cluster.")
        private String name = "";

        private static boolean isRemovable(@Nullable ClusterInventoryEntry cluster) {
            return cluster != null
                    && !Set.of(Stage.DECLARED, Stage.LEFT, Stage.REMOVED).contains(cluster.stage());
        }

        @Override
        void run(LocalAuthorityPaths location, NodeEnrollment enrollment) throws IOException {
            var self = enrollment.authority().fabric();
            var state = enrollment.authority().clusterSet().read().state();
            var host = state.isMember() ? state.host() : null;
            if (name.equals(self) || (host != null && name.equals(host.name()))) {
                leave(enrollment);
            } else if (host != null) {
                throw new CommandException(
                        ExitCode.REFUSED,
                        "only the host can remove another cluster; run this command on "
                                + host.name());
            } else if (dryRun.isSet() && isRemovable(inventory(location, enrollment).get(name))) {
                preview(
                        "would end the membership of cluster %s and cancel its token"
                                .formatted(name));
            } else if (!dryRun.isSet()
                    && new ClusterInvitations(enrollment.authority()).remove(name)) {
                print(
                        name,
                        self,
                        Stage.REMOVED,
                        "removed cluster %s; its previous token is no longer valid".formatted(name),
                        "to let it join again, run: selvedge cluster invite " + name,
                        "to delete its Cluster object, remove its members from all Communities, then run: %s delete cluster/%s"
                                .formatted(
                                        location.directories().cluster() == null
                                                ? "selvedge"
                                                : "kubectl",
                                        name));
            } else {
                throw new CommandException(
                        ExitCode.NOT_FOUND,
                        "cluster %s is neither a member nor invited; run 'selvedge cluster list' to list the clusters"
                                .formatted(name));
            }
        }
    }

    @Command(
            name = "leave",
            description = "End the membership of this cluster, even if its host is unreachable.",
            footer = {"  selvedge cluster leave"})
    static final class Leave extends ChangingSubcommand {
        @Override
        void run(LocalAuthorityPaths location, NodeEnrollment enrollment) throws IOException {
            leave(enrollment);
        }
    }

    @Command(
            name = "release",
            description = {
                "Stop blocking the pod CIDRs of an ended membership, or that a cluster has given up.",
                "Packets that pods still send to these CIDRs then leave the nodes unencrypted."
            },
            footer = {"  selvedge cluster release", "  selvedge cluster release shanghai"})
    static final class Release extends ChangingSubcommand {
        @Parameters(
                paramLabel = "NAME",
                arity = "0..1",
                description =
                        "On a host, the name of a removed cluster, or of a cluster that has given up pod CIDRs (default: the clusters of the cluster sets that this cluster has left).")
        private @Nullable String name;

        /** Returns the changed state, and stores it unless this is a dry run. */
        private ClusterSetState update(
                NodeEnrollment enrollment, UnaryOperator<ClusterSetState> change)
                throws IOException {
            var store = enrollment.authority().clusterSet();
            return dryRun.isSet()
                    ? change.apply(store.read().state())
                    : store.update(change::apply);
        }

        @Override
        void print(String cluster, String host, Stage stage, String message, String... nextSteps) {
            if (dryRun.isSet()) {
                preview("would have " + message);
            } else {
                super.print(cluster, host, stage, message, nextSteps);
            }
        }

        @Override
        void run(LocalAuthorityPaths location, NodeEnrollment enrollment) throws IOException {
            var self = enrollment.authority().fabric();
            var store = enrollment.authority().clusterSet();
            var cluster = name;
            if (self.equals(cluster)) {
                var current = enrollment.effectiveIntent().fabric().clusterCidrs();
                update(
                        enrollment,
                        state -> {
                            if (current.containsAll(state.hostedCidrs())) {
                                throw new CommandException(
                                        ExitCode.NOT_FOUND,
                                        "%s has given up no pod CIDRs as a host; on a cluster that has left, omit the name"
                                                .formatted(self));
                            }
                            return state.withHostedCidrs(current);
                        });
                print(self, self, Stage.JOINED, "released the earlier pod CIDRs of " + self);
                return;
            }
            if (cluster != null) {
                var released =
                        update(
                                enrollment,
                                state -> {
                                    var member = state.members().get(cluster);
                                    if (member == null) {
                                        throw new CommandException(
                                                ExitCode.NOT_FOUND,
                                                "cluster %s has never joined this cluster; on a cluster that has left, omit the name"
                                                        .formatted(cluster));
                                    }
                                    if (!member.removed() && member.retainedCidrs().isEmpty()) {
                                        throw new CommandException(
                                                ExitCode.REFUSED,
                                                "cluster %s is still a member, and has given up no pod CIDRs; first run 'selvedge cluster remove %s'"
                                                        .formatted(cluster, cluster));
                                    }
                                    return state.with(member.withCidrsReleased());
                                });
                var member = Objects.requireNonNull(released.members().get(cluster));
                print(
                        cluster,
                        self,
                        !member.removed()
                                ? Stage.JOINED
                                : member.left() ? Stage.LEFT : Stage.REMOVED,
                        "released the earlier pod CIDRs of cluster " + cluster);
                return;
            }
            var state = store.read().state();
            var host = state.host();
            if (host == null || (!host.left() && state.retainedCidrs().isEmpty())) {
                throw new CommandException(
                        ExitCode.NOT_FOUND,
                        "%s retains no CIDRs of a cluster set that it has left; on a host, specify the name of a removed cluster"
                                .formatted(self));
            }
            update(enrollment, ClusterSetState::withCidrsReleased);
            print(
                    self,
                    host.name(),
                    host.left() ? Stage.LEFT : Stage.JOINED,
                    "released the pod CIDRs of the cluster sets that %s has left".formatted(self));
        }
    }
}
