// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.clusterset;

import io.selvedge.actors.publication.RecordOwnership;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterAdmission;
import io.selvedge.model.ClusterMembership;
import io.selvedge.model.ClusterProfile;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.Intent;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RemoteCidrLimits;
import io.selvedge.model.Role;
import io.selvedge.model.Scope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.ClusterSetView;
import io.selvedge.replication.trust.View;
import io.selvedge.wire.RecordCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Completes the desired state with the records of a cluster set and, on a member, with the local
 * part of each shared Community. The result depends only on the arguments.
 */
public final class ClusterSetAssembler {
    /** The largest payload that fits in a record and in a message between cloud nodes, in bytes. */
    static final int MAX_PAYLOAD_BYTES = 12 * 1024;

    /**
     * The number of retained CIDRs that always fit in a membership, so that a host cannot prevent
     * leaving.
     */
    private static final int MAX_RETAINED_CIDRS = 400;

    private final Intent intent;
    private final ClusterSetIntent declared;
    private final String self;
    private final View view;
    private final List<SignedRecord> trust;
    private final SortedMap<String, Payload> records = new TreeMap<>();
    private final List<ClusterSetProblem> problems = new ArrayList<>();

    private ClusterSetAssembler(Intent intent, View view, List<SignedRecord> trust) {
        this.intent = intent;
        this.declared = intent.clusterSet();
        this.self = intent.fabric().cluster();
        this.view = view;
        this.trust = trust;
    }

    /**
     * The desired state to pass to the entities, and the parts of the manifests that have no
     * effect.
     */
    public record Result(Intent intent, List<ClusterSetProblem> problems) {}

    /** Returns whether this cluster has never had anything to do with another cluster. */
    public static boolean isStandalone(Intent intent, ClusterSetState state, View view) {
        return state.equals(ClusterSetState.EMPTY)
                && !declaresOthers(intent)
                && !view.clusterSet().isMember();
    }

    private static boolean declaresOthers(Intent intent) {
        return intent.clusterSet().clusters().keySet().stream()
                .anyMatch(name -> !name.equals(intent.fabric().cluster()));
    }

    /**
     * Returns whether this cluster is a host unless it has joined another host. Removed members
     * count, because their admissions announce the removal and block their pod CIDRs.
     */
    private static boolean admitsOthers(Intent intent, ClusterSetState state) {
        return declaresOthers(intent) || !state.members().isEmpty();
    }

    /**
     * Returns the state to store before {@link #plan} is called. It includes the limits from the
     * Cluster objects, and marks the members as removed that have left or whose Cluster was
     * deleted. When this cluster leaves a cluster set, it retains the pod CIDRs of the other
     * clusters.
     *
     * @param isAbsent tests whether the source certainly has no Cluster with a name. An invalid
     *     object, or one that may be missing by mistake, is not absent.
     */
    public static ClusterSetState nextState(
            Intent intent, ClusterSetState state, View view, Predicate<String> isAbsent) {
        var settings = view.settings();
        if (settings == null) {
            return state;
        }
        var own = ClusterRanges.of(settings.payload(), intent.clusterSet());
        var limits = RemoteCidrLimits.of(settings.payload(), intent.clusterSet());
        var next =
                state.members().isEmpty() || state.isMember()
                        ? state
                        : state.hosting(own.podCidrs());
        for (var member : state.activeMembers()) {
            var cluster = intent.clusterSet().clusters().get(member.name());
            if (hasLeft(member, view)) {
                next = next.with(member.asLeft());
            } else if (cluster == null && member.declared() && isAbsent.test(member.name())) {
                next = next.with(member.asRemoved());
            } else if (cluster != null) {
                var ranges = declaredRanges(member, cluster);
                boolean accepted =
                        ranges.equals(member.ranges())
                                || conflicts(next, ranges, own, limits).isEmpty();
                next =
                        next.with(
                                new JoinedMember(
                                        accepted ? ranges : member.ranges(),
                                        member.root(),
                                        member.controlIndex(),
                                        cluster.exportNamespaces(),
                                        member.profile(),
                                        true,
                                        false,
                                        member.blockedCidrs(),
                                        false,
                                        member.version()));
            }
        }
        return endsMembership(intent, next, view.clusterSet())
                ? next.retaining(view.clusterSet().remoteCidrs())
                : next;
    }

    /** Returns the reasons why the host cannot admit a member with these ranges. */
    private static List<String> conflicts(
            ClusterSetState state,
            ClusterRanges ranges,
            ClusterRanges own,
            RemoteCidrLimits limits) {
        var overlaps = state.overlaps(ranges, own);
        var violation = limits.violation(ranges.name(), ranges.podCidrs());
        return overlaps.isEmpty() && violation != null ? List.of(violation) : overlaps;
    }

    /**
     * Returns whether the nodes are about to lose the admissions of the cluster set in the view.
     */
    private static boolean endsMembership(
            Intent intent, ClusterSetState state, ClusterSetView current) {
        var host = state.host();
        if (host == null || !current.isMember()) {
            return false;
        }
        return host.left()
                ? !current.isHost() || !admitsOthers(intent, state)
                : !host.name().equals(current.host());
    }

    /**
     * Returns a member's ranges with the pod CIDRs of its Cluster, which may also list Service
     * CIDRs.
     */
    private static ClusterRanges declaredRanges(
            JoinedMember member, ClusterSetIntent.DeclaredCluster cluster) {
        var reserved = member.ranges().reservedCidrs();
        var pods = new TreeSet<>(cluster.cidrs());
        pods.removeAll(member.ranges().unrouted(cluster.cidrs()));
        return pods.isEmpty() ? member.ranges() : new ClusterRanges(member.name(), pods, reserved);
    }

    /**
     * Returns whether a member has left since it joined. Just after a cluster has joined again, the
     * view may still have the admission and the last profile of its previous membership.
     */
    private static boolean hasLeft(JoinedMember member, View view) {
        if (!ClusterSetView.LEFT.equals(view.clusterSet().problems().get(member.name()))) {
            return false;
        }
        var joined = member.profile();
        var subject = ClusterAdmission.subject(view.clusterSet().self(), member.name());
        return view.stored(new Scope.ClusterSet()).stream()
                        .anyMatch(record ->
                                record.header().subject().equals(subject)
                                        && record.payload() instanceof ClusterAdmission admission
                                        && !admission.removed()
                                        && admission.generation() == member.version().generation()
                                        && admission.root().equals(member.root()))
                && (joined == null || isReflected(joined, view));
    }

    /**
     * Returns whether storing a member's profile would not change the view. That is also the case
     * if the member has replaced the authority that signed it, because nodes delete such a profile.
     */
    public static boolean isReflected(SignedRecord profile, View view) {
        return isStored(profile, view) || view.with(profile).clusterSet().equals(view.clusterSet());
    }

    /** Returns the memberships and admissions in a view that this cluster's authorities signed. */
    public static List<Payload> ownRecords(View view) {
        return Stream.of(new Scope.Fabric(), new Scope.ClusterSet())
                .flatMap(scope -> view.stored(scope).stream())
                .filter(record ->
                        record.payload() instanceof ClusterMembership
                                || record.payload() instanceof ClusterAdmission)
                .filter(record ->
                        view.trust().isUnconstrained(record.header().writer())
                                && !view.isRevoked(record.header().writer()))
                .map(DecodedRecord::payload)
                .toList();
    }

    /**
     * Returns whether this cluster has left a cluster set, but has not published that yet. Its last
     * profile would then supersede the profile of a join request, and end the new membership.
     */
    public static boolean isLeaveUnpublished(String self, ClusterSetState state, View view) {
        if (state.host() == null || state.isMember()) {
            return false;
        }
        boolean announced =
                view.stored(new Scope.OfCluster(self)).stream()
                        .anyMatch(record ->
                                record.payload() instanceof ClusterProfile profile
                                        && profile.left());
        return ownRecords(view).stream()
                .noneMatch(payload ->
                        payload instanceof ClusterMembership membership
                                && membership.generation() >= state.generation()
                                && (announced || membership.host().equals(self)));
    }

    /** Returns whether the view has a record or a newer version of it. */
    public static boolean isStored(SignedRecord record, View view) {
        return view.stored(record.scope()).stream()
                .map(DecodedRecord::header)
                .anyMatch(stored ->
                        stored.slot().equals(record.slot())
                                && stored.version().compareTo(record.version()) >= 0);
    }

    /**
     * Completes the desired state.
     *
     * @param view the view of the cloud node that runs the authority
     * @param trust the result of {@link ClusterProfiles#trustRecords}
     * @param notifyingHost whether a cluster that has left still needs its tunnels, so that its
     *     last profile reaches the host
     */
    public static Result plan(
            Intent intent,
            ClusterSetState state,
            View view,
            List<SignedRecord> trust,
            boolean notifyingHost) {
        var settings = view.settings();
        return settings == null || isStandalone(intent, state, view)
                ? new Result(intent, List.of())
                : new ClusterSetAssembler(intent, view, trust)
                        .plan(state, settings.payload(), notifyingHost);
    }

    private Result plan(
            ClusterSetState state, Payload.FabricSettings settings, boolean notifyingHost) {
        var host = state.host();
        var planned = intent;
        if (host != null && !host.left()) {
            publishMembership(state, host.name(), host.root(), true);
            planMember(host, settings);
            planned = withSharedCommunities(intent, view);
        } else if (host != null && (notifyingHost || !admitsOthers(intent, state))) {
            publishMembership(state, host.name(), host.root(), notifyingHost);
            publish(ClusterProfiles.build(view, trust, declared, Set.of(), true));
        } else if (admitsOthers(intent, state)) {
            planHost(state, settings);
        } else if (view.clusterSet().isHost()) {
            publishMembership(state, self, ClusterProfiles.root(view), false);
        }
        return new Result(
                new Intent(
                        planned.fabric(),
                        planned.nodes(),
                        planned.communities(),
                        planned.services(),
                        declared.withRecords(records),
                        planned.policies()),
                List.copyOf(problems));
    }

    private void planHost(ClusterSetState state, Payload.FabricSettings settings) {
        var own = ClusterRanges.of(settings, declared);
        var limits = RemoteCidrLimits.of(settings, declared);
        var root = ClusterProfiles.root(view);
        var byCluster = new TreeMap<String, SortedMap<String, SortedSet<String>>>();
        declared.communities()
                .forEach((community, members) -> {
                    for (var member : members) {
                        var parts = member.split("\\.", 2);
                        byCluster
                                .computeIfAbsent(parts[0], _ -> new TreeMap<>())
                                .computeIfAbsent(community, _ -> new TreeSet<>())
                                .add(parts[1]);
                        checkMember(state, community, parts[0], parts[1]);
                    }
                });
        var ownCluster = declared.clusters().get(self);
        var ownCommunities = byCluster.getOrDefault(self, new TreeMap<>());
        publishMembership(state, self, root, true);
        publishAdmission(
                own,
                root,
                0,
                ownCluster == null ? new TreeSet<>() : ownCluster.exportNamespaces(),
                ownCommunities,
                null,
                own.givenUp(state.hostedCidrs()));
        publishProfile(ownCommunities);
        for (var member : state.members().values()) {
            var communities = byCluster.get(member.name());
            publishAdmission(
                    member.ranges(),
                    member.root(),
                    member.controlIndex(),
                    member.exportNamespaces(),
                    communities == null || member.removed() ? new TreeMap<>() : communities,
                    member,
                    member.retainedCidrs());
        }
        state.activeMembers().forEach(member -> checkCluster(state, member, own, limits));
        reportConflicts();
    }

    private void checkMember(ClusterSetState state, String community, String cluster, String name) {
        if (cluster.equals(self)) {
            return;
        }
        var joined = state.members().get(cluster);
        var trusted = view.clusterSet().clusters().get(cluster);
        var profile = trusted == null ? null : trusted.profile();
        var pods = profile == null ? null : profile.members().get(name);
        var member = cluster + "." + name;
        checkPrefixes(cluster, name);
        if (joined == null || joined.removed()) {
            problems.add(
                    ClusterSetProblem.ofMember(
                            community,
                            member,
                            "cluster %s %s"
                                    .formatted(
                                            cluster,
                                            joined == null
                                                    ? "has not joined yet"
                                                    : "is no longer a member"),
                            "run 'selvedge cluster invite %s', and join that cluster with the token"
                                    .formatted(cluster)));
        } else if (pods != null && pods.isEmpty()) {
            problems.add(
                    ClusterSetProblem.ofMember(
                            community,
                            member,
                            name.equals(ClusterAdmission.CLOUD_MEMBER)
                                    ? "cluster %s has no cloud pods within its admitted pod CIDRs"
                                            .formatted(cluster)
                                    : "cluster %s has no edge of that name within its admitted pod CIDRs"
                                            .formatted(cluster),
                            "check the name and spec.cidrs of the Cluster; instead of a cloud node, write %s.connector"
                                    .formatted(cluster)));
        }
    }

    /** Reports a Community member for which its cluster's profile lists too many prefixes. */
    private void checkPrefixes(String cluster, String member) {
        int limit = ClusterProfile.maxPrefixes(member);
        var problem =
                ClusterSetProblem.ofFabric(
                        "Community member %s.%s has more than %d pod prefixes, so only the first %d are connected to other clusters"
                                .formatted(cluster, member, limit, limit),
                        "give the nodes of that cluster fewer, larger or adjacent pod CIDRs");
        for (var record : view.stored(new Scope.OfCluster(cluster))) {
            if (record.payload() instanceof ClusterProfile profile
                    && profile.members().getOrDefault(member, new TreeSet<>()).size() > limit
                    && !problems.contains(problem)) {
                problems.add(problem);
            }
        }
    }

    private void checkCluster(
            ClusterSetState state,
            JoinedMember member,
            ClusterRanges own,
            RemoteCidrLimits limits) {
        var name = member.name();
        var cluster = declared.clusters().get(name);
        if (cluster == null) {
            problems.add(
                    ClusterSetProblem.ofFabric(
                            "cluster %s is a member, but has no valid Cluster object"
                                    .formatted(name),
                            "add the Cluster, or run 'selvedge cluster remove %s'"
                                    .formatted(name)));
        } else if (!declaredRanges(member, cluster).equals(member.ranges())) {
            for (var overlap : conflicts(state, declaredRanges(member, cluster), own, limits)) {
                problems.add(
                        ClusterSetProblem.of(
                                "Cluster",
                                name,
                                "spec.cidrs is not in effect, because " + overlap,
                                RemoteCidrLimits.fix(overlap, "use ranges that do not overlap")));
            }
        }
    }

    private void planMember(JoinedHost host, Payload.FabricSettings settings) {
        var own = view.clusterSet().own();
        var communities =
                own == null
                        ? new TreeMap<String, SortedSet<String>>()
                        : own.admission().communities();
        publishProfile(communities);
        declared.clusters()
                .forEach((name, cluster) -> {
                    if (!name.equals(self) || !cluster.exportNamespaces().isEmpty()) {
                        problems.add(
                                ClusterSetProblem.of(
                                        "Cluster",
                                        name,
                                        "%s has no effect, because this cluster is a member of the cluster set of %s"
                                                .formatted(
                                                        name.equals(self)
                                                                ? "spec.exportNamespaces"
                                                                : "Cluster " + name,
                                                        host.name()),
                                        "declare it on the host instead"));
                    }
                });
        declared.communities()
                .forEach((community, members) ->
                        members.stream()
                                .filter(member -> !member.startsWith(self + "."))
                                .forEach(member ->
                                        problems.add(
                                                ClusterSetProblem.ofMember(
                                                        community,
                                                        member,
                                                        "only the host can connect clusters",
                                                        "declare the Community on host "
                                                                + host.name()))));
        communities.forEach((community, members) ->
                members.stream()
                        .filter(member ->
                                !member.equals(ClusterAdmission.CLOUD_MEMBER)
                                        && !isEdge(intent, member))
                        .forEach(member ->
                                problems.add(
                                        ClusterSetProblem.ofFabric(
                                                "Community %s of host %s lists %s.%s, which is not an edge of this cluster"
                                                        .formatted(
                                                                community,
                                                                host.name(),
                                                                self,
                                                                member),
                                                "correct the Community on the host; %s.connector means all cloud pods"
                                                        .formatted(self)))));
        for (var cidr : settings.clusterCidrs()) {
            if (own != null && !own.admission().permits(cidr)) {
                problems.add(
                        ClusterSetProblem.ofFabric(
                                "host %s has not admitted all of cluster CIDR %s, so other clusters cannot reach all pods"
                                        .formatted(host.name(), cidr),
                                "add the CIDR to spec.cidrs of Cluster %s on the host"
                                        .formatted(self)));
            }
        }
        if (ClusterSetView.REMOVED.equals(view.clusterSet().problems().get(self))) {
            problems.add(
                    ClusterSetProblem.ofFabric(
                            "host %s has removed this cluster from its cluster set"
                                    .formatted(host.name()),
                            "join again with a new token, or run 'selvedge cluster leave'"));
        }
        reportConflicts();
    }

    /** Reports the admitted clusters that this cluster's nodes do not accept. */
    private void reportConflicts() {
        view.clusterSet()
                .problems()
                .forEach((cluster, problem) -> {
                    if (!problem.equals(ClusterSetView.REMOVED)
                            && !problem.equals(ClusterSetView.LEFT)) {
                        problems.add(
                                ClusterSetProblem.ofFabric(
                                        "cluster %s is not connected: %s"
                                                .formatted(cluster, problem),
                                        RemoteCidrLimits.fix(
                                                problem,
                                                "run 'selvedge cluster list' on the host")));
                    }
                });
    }

    /**
     * Returns a member's desired state with one local Community for each shared Community that it
     * is in.
     */
    public static Intent withSharedCommunities(Intent intent, View view) {
        var clusterSet = view.clusterSet();
        var own = clusterSet.own();
        if (own == null || clusterSet.isHost()) {
            return intent;
        }
        var communities = new TreeMap<>(intent.communities());
        own.admission()
                .communities()
                .forEach((community, members) -> {
                    var nodes = new TreeSet<String>();
                    for (var member : members) {
                        if (member.equals(ClusterAdmission.CLOUD_MEMBER)) {
                            intent.fabric().connectors().keySet().stream()
                                    .filter(node -> intent.nodes().containsKey(node))
                                    .forEach(node -> nodes.add(own.name() + "." + node));
                        } else if (isEdge(intent, member)
                                && !intent.clusterSet().deletedNodes().contains(member)) {
                            nodes.add(own.name() + "." + member);
                        }
                    }
                    var name = clusterSet.localName(community);
                    communities.put(name, new Intent.CommunityIntent(name, nodes));
                });
        return new Intent(
                intent.fabric(),
                intent.nodes(),
                communities,
                intent.services(),
                intent.clusterSet(),
                intent.policies());
    }

    private static boolean isEdge(Intent intent, String name) {
        var node = intent.nodes().get(name);
        return node != null && node.roles().contains(Role.EDGE);
    }

    private void publishMembership(
            ClusterSetState state, String host, RecordPublicKey root, boolean active) {
        var retained = state.retainedCidrs();
        if (retained.size() > MAX_RETAINED_CIDRS) {
            problems.add(
                    ClusterSetProblem.ofFabric(
                            "only %d of the %d pod CIDRs of previous cluster sets remain blocked"
                                    .formatted(MAX_RETAINED_CIDRS, retained.size()),
                            "stop the pods that send to them, and run 'selvedge cluster release'"));
        }
        publish(
                new ClusterMembership(
                        host,
                        root,
                        active,
                        new TreeSet<>(retained.stream().limit(MAX_RETAINED_CIDRS).toList()),
                        declared.remoteCidrs(),
                        declared.nodeCidrs(),
                        state.generation()));
    }

    /** Publishes the admission of a member, or of this cluster if {@code joined} is null. */
    private void publishAdmission(
            ClusterRanges ranges,
            RecordPublicKey root,
            int controlIndex,
            SortedSet<String> namespaces,
            SortedMap<String, SortedSet<String>> communities,
            @Nullable JoinedMember joined,
            SortedSet<Cidr> givenUp) {
        var retained =
                new TreeSet<>(givenUp.stream().limit(ClusterAdmission.MAX_BLOCKED_CIDRS).toList());
        if (retained.size() < givenUp.size()) {
            problems.add(
                    ClusterSetProblem.ofFabric(
                            "only %d of the %d earlier pod CIDRs of cluster %s remain blocked"
                                    .formatted(retained.size(), givenUp.size(), ranges.name()),
                            "stop the pods that send to them, and run 'selvedge cluster release %s'"
                                    .formatted(ranges.name())));
        }
        var entries = new ArrayList<Map.Entry<String, String>>();
        communities.forEach((community, members) ->
                members.forEach(member -> entries.add(Map.entry(community, member))));
        publishFitting(
                "the admission of cluster " + ranges.name(),
                entries,
                fitting -> {
                    var listed = new TreeMap<String, SortedSet<String>>();
                    fitting.forEach(entry ->
                            listed.computeIfAbsent(entry.getKey(), _ -> new TreeSet<>())
                                    .add(entry.getValue()));
                    return new ClusterAdmission(
                            ranges.name(),
                            root,
                            ranges.podCidrs(),
                            ranges.reservedCidrs(),
                            JoinedMember.controlCidr(controlIndex),
                            namespaces,
                            listed,
                            joined != null && joined.removed(),
                            retained,
                            joined != null && joined.left(),
                            joined == null ? 0 : joined.version().generation());
                });
    }

    private void publishProfile(SortedMap<String, SortedSet<String>> communities) {
        var members =
                communities.values().stream().flatMap(Set::stream).distinct().sorted().toList();
        publishFitting(
                "the profile of this cluster",
                members,
                fitting ->
                        ClusterProfiles.build(view, trust, declared, Set.copyOf(fitting), false));
        members.forEach(member -> checkPrefixes(self, member));
        if (intent.fabric().connectors().size() > ClusterProfile.MAX_CONNECTORS) {
            problems.add(
                    ClusterSetProblem.ofFabric(
                            "only %d of the %d connectors have tunnels to other clusters"
                                    .formatted(
                                            ClusterProfile.MAX_CONNECTORS,
                                            intent.fabric().connectors().size()),
                            "remove connectors from spec.connectors"));
        }
    }

    /**
     * Publishes a record with as many members as fit. Rejecting an oversized record instead would
     * leave its previous version in effect, with members and keys that may have been removed since.
     */
    private <T> void publishFitting(
            String title, List<T> members, Function<List<T>, Payload> build) {
        var payload = build.apply(members);
        if (!fits(payload)) {
            int fitting = 0;
            for (int step = Integer.highestOneBit(members.size()); step > 0; step /= 2) {
                if (fitting + step < members.size()
                        && fits(build.apply(members.subList(0, fitting + step)))) {
                    fitting += step;
                }
            }
            payload = build.apply(members.subList(0, fitting));
            problems.add(
                    ClusterSetProblem.ofFabric(
                            "%s exceeds the limit of %d bytes, so %d of its %d members of shared Communities are not connected to other clusters"
                                    .formatted(
                                            title,
                                            MAX_PAYLOAD_BYTES,
                                            members.size() - fitting,
                                            members.size()),
                            "list fewer edges of that cluster in the Communities that span clusters"));
        }
        publish(payload);
    }

    private static boolean fits(Payload payload) {
        return RecordCodec.payload(payload).size() <= MAX_PAYLOAD_BYTES;
    }

    private void publish(Payload payload) {
        records.put(RecordOwnership.membershipId(self, payload), payload);
    }
}
