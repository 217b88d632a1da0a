// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.AllowedRemoteClusterCidrs;
import io.selvedge.model.Cidr;
import io.selvedge.model.ClusterCidrTranslation;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.ClusterSetMembership;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Payload;
import io.selvedge.model.Problem;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.MemberClusterTrustBundleReader;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Derives the {@link TrustedClusterSetView} from the stored records, following the chain of trust.
 */
final class ClusterSetTrustChainReader {
  private static final ReplicationScope FABRIC = new ReplicationScope.Fabric();

  /** The form of a zone or region, which appears in Kubernetes objects and on terminals. */
  private static final Pattern TOPOLOGY = Pattern.compile("[-A-Za-z0-9_.]{0,63}");

  private final Map<ReplicationScope, List<DecodedRecord>> stored;
  private final Payload.FabricSettings settings;
  private final AllowedRemoteClusterCidrs limits;
  private final SortedMap<String, TrustedMemberCluster> clusters = new TreeMap<>();
  private final SortedSet<Cidr> remoteCidrs = new TreeSet<>();
  private final SortedMap<String, Problem> problems = new TreeMap<>();
  private final Map<String, ClusterSetAdmission> admitted = new TreeMap<>();
  private final Map<String, TrustedAuthorities> authorities = new TreeMap<>();

  /** The names of the trusted clusters by pod CIDR and control CIDR. The keys never overlap. */
  private final NavigableMap<Cidr, String> owners = new TreeMap<>();

  /** The translation in this cluster's admission, without the aliases that it does not allow. */
  private ClusterCidrTranslation translation = ClusterCidrTranslation.NONE;

  /** The exposed prefix for each alias that this cluster does not allow. */
  private final SortedMap<Cidr, Cidr> rejectedAliases = new TreeMap<>();

  private ClusterSetTrustChainReader(
      Map<ReplicationScope, List<DecodedRecord>> stored,
      Payload.FabricSettings settings,
      ClusterSetMembership membership) {
    this.stored = stored;
    this.settings = settings;
    this.limits =
        AllowedRemoteClusterCidrs.of(settings, membership.allowedCidrs(), membership.nodeCidrs());
  }

  static ClusterSetRecordAccessRules read(
      Map<ReplicationScope, List<DecodedRecord>> stored,
      RecordPublicKey root,
      TrustedAuthorities trust,
      TrustedFabricView.@Nullable TrustedPayload<Payload.FabricSettings> settings) {
    var membership =
        AuthorityRecordCandidate.first(
            ClusterSetMembership.class, stored.getOrDefault(FABRIC, List.of()), trust);
    if (settings == null || membership == null) {
      return ClusterSetRecordAccessRules.NONE;
    }
    var reader = new ClusterSetTrustChainReader(stored, settings.payload(), membership.payload());
    // This cluster's own authority has listed these CIDRs, so they were allowed at that time.
    membership.payload().retainedCidrs().stream()
        .filter(cidr -> !reader.limits.overlapsLocal(cidr))
        .forEach(cidr -> reader.remoteCidrs.add(cidr));
    var clusterSet =
        membership.payload().active()
            ? reader.read(membership.payload(), root)
            : new TrustedClusterSetView(
                "", "", new TreeMap<>(), Cidr.merged(reader.remoteCidrs), new TreeMap<>());
    var owner =
        new ClusterSetRecordAccessRules.LocalCluster(
            settings.payload().cluster(), membership.payload(), reader.limits);
    return new ClusterSetRecordAccessRules(
        clusterSet, trust, owner, reader.admitted, reader.authorities);
  }

  private TrustedClusterSetView read(ClusterSetMembership membership, RecordPublicKey root) {
    var self = settings.cluster();
    var admissions = admissions(membership);
    admissions.stream()
        .map(AuthorityRecordCandidate::payload)
        .filter(each -> each.name().equals(self) && each.root().equals(root))
        .forEach(each -> useTranslation(each.translation()));
    admissions.forEach(this::admit);
    var own = clusters.get(self);
    if (own == null || !own.admission().root().equals(root)) {
      clusters.clear();
      problems.putIfAbsent(
          self,
          Problem.error("host %s has not admitted this cluster".formatted(membership.host())));
    }
    return new TrustedClusterSetView(
        self, membership.host(), clusters, Cidr.merged(remoteCidrs), problems);
  }

  private void useTranslation(ClusterCidrTranslation assigned) {
    var aliases = new TreeMap<Cidr, Cidr>();
    assigned
        .aliases()
        .forEach((alias, exposed) ->
            (limits.permits(alias) ? aliases : rejectedAliases).put(alias, exposed));
    translation = new ClusterCidrTranslation(assigned.own(), aliases);
  }

  private void failClosed(SortedSet<Cidr> cidrs) {
    cidrs.stream()
        .limit(ClusterSetAdmission.MAX_BLOCKED_CIDRS)
        .filter(limits::permits)
        .forEach(cidr -> remoteCidrs.add(cidr));
  }

  /** Returns the admission of each cluster, in the order of the control CIDRs. */
  private List<AuthorityRecordCandidate<ClusterSetAdmission>> admissions(
      ClusterSetMembership membership) {
    var hostTrust = trustOf(membership.host(), membership.hostRoot());
    authorities.put(membership.host(), hostTrust);
    var byName = new TreeMap<String, AuthorityRecordCandidate<ClusterSetAdmission>>();
    for (var record : stored.getOrDefault(new ReplicationScope.ClusterSet(), List.of())) {
      var header = record.header();
      var priority = hostTrust.priority(record);
      if (priority != null
          && record.payload() instanceof ClusterSetAdmission admission
          && header
              .subject()
              .equals(ClusterSetAdmission.subject(membership.host(), admission.name()))) {
        byName.merge(
            admission.name(),
            new AuthorityRecordCandidate<>(priority, header.subject(), header.version(), admission),
            (a, b) -> a.compareTo(b) <= 0 ? a : b);
      }
    }
    var names = new TreeSet<>(List.of(settings.cluster(), membership.host()));
    names.retainAll(byName.keySet());
    for (var name : byName.keySet()) {
      if (names.size() == ClusterSetAdmission.MAX_CLUSTERS && !names.contains(name)) {
        problems.put(
            name,
            Problem.error(
                "host %s has published %d admissions, but nodes process only %d"
                    .formatted(membership.host(), byName.size(), names.size())));
        break;
      }
      names.add(name);
    }
    return byName.values().stream()
        .filter(each -> names.contains(each.payload().name()))
        .sorted(Comparator.comparing(each -> each.payload().controlCidr()))
        .toList();
  }

  /**
   * Returns a cluster's authorities according to all its stored profiles together, so that a
   * revoked authority cannot hide its revocation by omitting it from its own profile.
   */
  private TrustedAuthorities trustOf(String cluster, RecordPublicKey root) {
    return trustOf(
        stored.getOrDefault(new ReplicationScope.OfMemberCluster(cluster), List.of()), root);
  }

  static TrustedAuthorities trustOf(List<DecodedRecord> profiles, RecordPublicKey root) {
    var embedded = new ArrayList<DecodedRecord>();
    for (var record : profiles) {
      if (record.payload() instanceof MemberClusterProfile profile) {
        MemberClusterTrustBundleReader.of(profile)
            .forEach(each -> RevokedKeyExtractor.decode(each).ifPresent(embedded::add));
      }
    }
    return TrustedAuthorities.of(root, Map.of(FABRIC, embedded));
  }

  private void admit(AuthorityRecordCandidate<ClusterSetAdmission> claim) {
    var published = claim.payload();
    var name = published.name();
    var trust = trustOf(name, published.root());
    admitted.put(name, published);
    authorities.putIfAbsent(name, trust);
    boolean remote = !name.equals(settings.cluster());
    var admission =
        published.withAddresses(
            local(published.podCidrs()),
            local(published.retainedCidrs()),
            remote ? published.translation() : translation);
    var conflict = translationConflict(published, remote);
    if (conflict == null && remote) {
      conflict = limits.violation(name, admission.podCidrs());
    }
    if (remote) {
      // A conflict in one CIDR must not let packets for the other CIDRs leave unencrypted.
      failClosed(admission.podCidrs());
      failClosed(admission.retainedCidrs());
    }
    if (admission.removed()) {
      problems.put(
          name,
          remote && admission.left() ? TrustedClusterSetView.LEFT : TrustedClusterSetView.REMOVED);
      return;
    }
    var problem = conflict == null ? conflictWithAdmitted(admission) : conflict;
    if (problem != null) {
      problems.put(name, problem);
      return;
    }
    var profile =
        AuthorityRecordCandidate.first(
            MemberClusterProfile.class,
            stored.getOrDefault(new ReplicationScope.OfMemberCluster(name), List.of()),
            trust);
    // This cluster's own tunnels end with its membership, so that they can still deliver its
    // last profile.
    if (remote && profile != null && profile.payload().left()) {
      problems.put(name, TrustedClusterSetView.LEFT);
      return;
    }
    var records =
        Stream.concat(
            Stream.of(claim.toTrusted().record()),
            Optional.ofNullable(profile).map(each -> each.toTrusted().record()).stream());
    claimedCidrs(admission).forEach(cidr -> owners.put(cidr, name));
    clusters.put(
        name,
        new TrustedMemberCluster(
            admission,
            published,
            profile == null ? null : permitted(profile.payload(), published, remote),
            trust.activeAuthorities(),
            records.toList()));
  }

  /**
   * Returns the local form of an admission's prefixes. A prefix that is larger than a translated
   * prefix is only ever blocked. It is kept whole, because splitting it would be expensive.
   */
  private SortedSet<Cidr> local(SortedSet<Cidr> exposed) {
    if (!translation.translates()) {
      return exposed;
    }
    var pairs = translation.pairs();
    var local = new TreeSet<Cidr>();
    for (var cidr : exposed.stream().limit(ClusterSetAdmission.MAX_BLOCKED_CIDRS).toList()) {
      pairs.stream()
          .filter(pair -> cidr.contains(pair.exposed()))
          .forEach(pair -> local.add(pair.local()));
      local.add(
          pairs.stream().anyMatch(pair -> pair.exposed().contains(cidr))
              ? new Cidr(translation.toLocal(cidr.base()), cidr.length())
              : cidr);
    }
    return local;
  }

  /**
   * Returns the reason why an address of a cluster would have two meanings here, or null. The host
   * assigns no such prefixes unless it is compromised.
   */
  private @Nullable Problem translationConflict(ClusterSetAdmission published, boolean remote) {
    for (var cidr : published.podCidrs()) {
      for (var alias : rejectedAliases.entrySet()) {
        if (alias.getValue().overlaps(cidr)) {
          var violation =
              Objects.requireNonNull(limits.violation(published.name(), List.of(alias.getKey())));
          return violation.withMessage(
              "%s; the host assigned that CIDR as the alias of %s"
                  .formatted(violation.message(), alias.getValue()));
        }
      }
      var pair = translation.conflictWith(cidr, remote);
      if (pair != null) {
        return Problem.error(
            "pod CIDR %s of cluster %s conflicts with the translation between %s and %s in cluster %s"
                .formatted(
                    cidr, published.name(), pair.local(), pair.exposed(), settings.cluster()));
      }
    }
    return null;
  }

  private static SortedSet<Cidr> claimedCidrs(ClusterSetAdmission admission) {
    var cidrs = new TreeSet<>(admission.podCidrs());
    cidrs.add(admission.controlCidr());
    return Cidr.merged(cidrs);
  }

  /**
   * The host rejects overlaps, but a compromised host must not make routes ambiguous or this check
   * slow.
   */
  private @Nullable Problem conflictWithAdmitted(ClusterSetAdmission admission) {
    if (admission.podCidrs().size() > ClusterSetAdmission.MAX_POD_CIDRS) {
      return Problem.error(
          "the cluster has %d pod CIDRs, but the limit is %d"
              .formatted(admission.podCidrs().size(), ClusterSetAdmission.MAX_POD_CIDRS));
    }
    for (var cidr : claimedCidrs(admission)) {
      var other = cidr.overlapIn(owners.navigableKeySet());
      if (other != null) {
        return Problem.error(
            "the cluster's CIDRs overlap those of cluster %s in %s"
                .formatted(owners.get(other), cidr.contains(other) ? other : cidr));
      }
    }
    return null;
  }

  /**
   * Returns a profile without the prefixes that are outside the cluster's pod CIDRs or exceed a
   * member's limit, and without an invalid zone or region. The prefixes have the local form.
   */
  private MemberClusterProfile permitted(
      MemberClusterProfile profile, ClusterSetAdmission admission, boolean remote) {
    var members = new TreeMap<String, SortedSet<Cidr>>();
    var ranges = Cidr.merged(admission.podCidrs());
    profile
        .members()
        .forEach((member, cidrs) -> {
          var permitted = new TreeSet<>(cidrs);
          permitted.removeIf(cidr -> !cidr.isWithin(ranges));
          while (permitted.size() > MemberClusterProfile.maxPrefixes(member)) {
            permitted.removeLast();
          }
          var local = translation.toLocal(permitted);
          // The host chooses the translation, and must not map it to other networks.
          members.put(
              member,
              remote || !translation.translates()
                  ? local
                  : Cidr.intersection(local, Cidr.merged(settings.clusterCidrs())));
        });
    return new MemberClusterProfile(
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
