// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterAdmission;
import io.selvedge.model.ClusterMembership;
import io.selvedge.model.ClusterProfile;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.Scope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.EmbeddedTrust;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Derives the {@link ClusterSetView} from the stored records, following the chain of trust. */
final class ClusterSetReader {
    private static final Scope FABRIC = new Scope.Fabric();

    /** The unspecified, loopback, link-local and multicast ranges, which never contain pods. */
    private static final List<Cidr> SPECIAL_RANGES =
            Stream.of(
                            "0.0.0.0/8",
                            "127.0.0.0/8",
                            "169.254.0.0/16",
                            "224.0.0.0/4",
                            "::/127",
                            "fe80::/10",
                            "ff00::/8")
                    .map(Cidr::parse)
                    .toList();

    /** The form of a zone or region, which appears in Kubernetes objects and on terminals. */
    private static final Pattern TOPOLOGY = Pattern.compile("[-A-Za-z0-9_.]{0,63}");

    private final Map<Scope, List<DecodedRecord>> stored;
    private final Payload.FabricSettings settings;
    private final SortedSet<Cidr> localRanges;
    private final SortedMap<String, TrustedCluster> clusters = new TreeMap<>();
    private final SortedSet<Cidr> remoteCidrs = new TreeSet<>();
    private final SortedMap<String, String> problems = new TreeMap<>();
    private final Map<String, ClusterAdmission> admitted = new TreeMap<>();
    private final Map<String, TrustedAuthorities> authorities = new TreeMap<>();

    private ClusterSetReader(
            Map<Scope, List<DecodedRecord>> stored, Payload.FabricSettings settings) {
        this.stored = stored;
        this.settings = settings;
        this.localRanges = localRanges(settings);
    }

    static ClusterSetRules read(
            Map<Scope, List<DecodedRecord>> stored,
            RecordPublicKey root,
            TrustedAuthorities trust,
            View.@Nullable Trusted<Payload.FabricSettings> settings) {
        var membership =
                AuthorizedPayload.first(
                        ClusterMembership.class, stored.getOrDefault(FABRIC, List.of()), trust);
        if (settings == null || membership == null) {
            return ClusterSetRules.NONE;
        }
        var reader = new ClusterSetReader(stored, settings.payload());
        reader.failClosed(membership.payload().retainedCidrs());
        var clusterSet =
                membership.payload().active()
                        ? reader.read(membership.payload(), root)
                        : new ClusterSetView(
                                "",
                                "",
                                new TreeMap<>(),
                                Cidr.merged(reader.remoteCidrs),
                                new TreeMap<>());
        var owner = new ClusterSetRules.Owner(settings.payload().cluster(), membership.payload());
        return new ClusterSetRules(clusterSet, trust, owner, reader.admitted, reader.authorities);
    }

    private ClusterSetView read(ClusterMembership membership, RecordPublicKey root) {
        var self = settings.cluster();
        var admissions = admissions(membership);
        admissions.forEach(this::admit);
        var own = clusters.get(self);
        if (own == null || !own.admission().root().equals(root)) {
            clusters.clear();
            problems.putIfAbsent(
                    self, "host %s has not admitted this cluster".formatted(membership.host()));
        }
        return new ClusterSetView(
                self, membership.host(), clusters, Cidr.merged(remoteCidrs), problems);
    }

    private void failClosed(SortedSet<Cidr> cidrs) {
        cidrs.stream()
                .filter(cidr -> localRanges.stream().noneMatch(cidr::overlaps))
                .forEach(remoteCidrs::add);
    }

    /** Returns the admission of each cluster, in the order of the control CIDRs. */
    private List<AuthorizedPayload<ClusterAdmission>> admissions(ClusterMembership membership) {
        var hostTrust = trustOf(membership.host(), membership.hostRoot());
        authorities.put(membership.host(), hostTrust);
        var byName = new TreeMap<String, AuthorizedPayload<ClusterAdmission>>();
        for (var record : stored.getOrDefault(new Scope.ClusterSet(), List.of())) {
            var header = record.header();
            var priority = hostTrust.priority(record);
            if (priority != null
                    && record.payload() instanceof ClusterAdmission admission
                    && header.subject()
                            .equals(
                                    ClusterAdmission.subject(
                                            membership.host(), admission.name()))) {
                byName.merge(
                        admission.name(),
                        new AuthorizedPayload<>(
                                priority, header.subject(), header.version(), admission),
                        (a, b) -> a.compareTo(b) <= 0 ? a : b);
            }
        }
        return byName.values().stream()
                .sorted(Comparator.comparing(each -> each.payload().controlCidr()))
                .toList();
    }

    /**
     * Returns a cluster's authorities according to all its stored profiles together, so that a
     * revoked authority cannot hide its revocation by omitting it from its own profile.
     */
    private TrustedAuthorities trustOf(String cluster, RecordPublicKey root) {
        return trustOf(stored.getOrDefault(new Scope.OfCluster(cluster), List.of()), root);
    }

    static TrustedAuthorities trustOf(List<DecodedRecord> profiles, RecordPublicKey root) {
        var embedded = new ArrayList<DecodedRecord>();
        for (var record : profiles) {
            if (record.payload() instanceof ClusterProfile profile) {
                EmbeddedTrust.of(profile)
                        .forEach(each -> RevokedKeyExtractor.decode(each).ifPresent(embedded::add));
            }
        }
        return TrustedAuthorities.of(root, Map.of(FABRIC, embedded));
    }

    private void admit(AuthorizedPayload<ClusterAdmission> claim) {
        var admission = claim.payload();
        var name = admission.name();
        var trust = trustOf(name, admission.root());
        admitted.put(name, admission);
        authorities.putIfAbsent(name, trust);
        boolean remote = !name.equals(settings.cluster());
        var conflict = remote ? conflictWithThisCluster(admission) : null;
        if (remote) {
            // A conflict in one CIDR must not let packets for the other CIDRs leave unencrypted.
            failClosed(admission.podCidrs());
        }
        var problem =
                admission.removed()
                        ? ClusterSetView.REMOVED
                        : conflict == null ? conflictWithAdmitted(admission) : conflict;
        if (problem != null) {
            problems.put(name, problem);
            return;
        }
        var profile =
                AuthorizedPayload.first(
                        ClusterProfile.class,
                        stored.getOrDefault(new Scope.OfCluster(name), List.of()),
                        trust);
        // This cluster's own tunnels end with its membership, so that they can still deliver its
        // last profile.
        if (remote && profile != null && profile.payload().left()) {
            problems.put(name, ClusterSetView.LEFT);
            return;
        }
        var records =
                Stream.concat(
                        Stream.of(claim.toTrusted().record()),
                        Stream.ofNullable(profile).map(each -> each.toTrusted().record()));
        clusters.put(
                name,
                new TrustedCluster(
                        admission,
                        profile == null ? null : permitted(profile.payload(), admission),
                        trust.unconstrained(),
                        records.toList()));
    }

    /**
     * Returns the ranges that no other cluster may have. They include the connectors' addresses,
     * because an edge that cannot reach a connector could not receive a corrected admission.
     */
    private static SortedSet<Cidr> localRanges(Payload.FabricSettings settings) {
        var ranges = new TreeSet<>(settings.clusterCidrs());
        ranges.addAll(settings.serviceCidrs());
        ranges.add(settings.fabricCidr());
        ranges.add(ClusterAdmission.CONTROL_RANGE);
        ranges.addAll(SPECIAL_RANGES);
        settings.connectors()
                .values()
                .forEach(addresses -> addresses.forEach(address -> ranges.add(address.asCidr())));
        return ranges;
    }

    private @Nullable String conflictWithThisCluster(ClusterAdmission admission) {
        var common = Cidr.intersection(admission.podCidrs(), localRanges);
        return common.isEmpty() ? null : overlap(common, settings.cluster());
    }

    /**
     * The host rejects overlaps, but a compromised host must not make routes ambiguous or this
     * check slow.
     */
    private @Nullable String conflictWithAdmitted(ClusterAdmission admission) {
        if (admission.podCidrs().size() > ClusterAdmission.MAX_POD_CIDRS) {
            return "the cluster has %d pod CIDRs, but the limit is %d"
                    .formatted(admission.podCidrs().size(), ClusterAdmission.MAX_POD_CIDRS);
        }
        for (var other : clusters.values()) {
            var common = Cidr.intersection(admission.podCidrs(), other.admission().podCidrs());
            if (admission.controlCidr().equals(other.admission().controlCidr())) {
                common.add(admission.controlCidr());
            }
            if (!common.isEmpty()) {
                return overlap(common, other.name());
            }
        }
        return null;
    }

    private static String overlap(SortedSet<Cidr> common, String other) {
        return "the cluster's CIDRs overlap those of cluster %s in %s"
                .formatted(other, common.first());
    }

    /**
     * Returns a profile without the prefixes that are outside the cluster's pod CIDRs, and without
     * an invalid zone or region.
     */
    private static ClusterProfile permitted(ClusterProfile profile, ClusterAdmission admission) {
        var members = new TreeMap<String, SortedSet<Cidr>>();
        var limits = Cidr.merged(admission.podCidrs());
        profile.members()
                .forEach((member, cidrs) -> {
                    var permitted = new TreeSet<>(cidrs);
                    permitted.removeIf(
                            cidr -> limits.stream().noneMatch(limit -> limit.contains(cidr)));
                    members.put(member, permitted);
                });
        return new ClusterProfile(
                topology(profile.zone()),
                topology(profile.region()),
                List.of(),
                profile.connectors(),
                members,
                false);
    }

    private static String topology(String value) {
        return TOPOLOGY.matcher(value).matches() ? value : "";
    }
}
