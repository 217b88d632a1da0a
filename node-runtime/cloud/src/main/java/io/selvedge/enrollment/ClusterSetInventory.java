// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.clusterset.ClusterSetState;
import io.selvedge.authority.clusterset.MemberClusterRanges;
import io.selvedge.enrollment.ClusterSetInventoryEntry.Stage;
import io.selvedge.explain.TranslatedPodCidr;
import io.selvedge.model.Intent;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.replication.trust.TrustedFabricView;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists the clusters that this cluster knows, from its Cluster objects, tokens, joins and records.
 */
public final class ClusterSetInventory {
  private final NodeEnrollmentAdmin enrollment;
  private final ClusterSetTokenManager invitations;
  private final ClusterSetState state;
  private final Intent intent;
  private final TrustedFabricView view;
  private final String self;
  private final Instant now;
  private final List<RemoteClusterRoutes> routes;

  private ClusterSetInventory(
      NodeEnrollmentAdmin enrollment, Intent intent, TrustedFabricView view, Instant now)
      throws IOException {
    this.enrollment = enrollment;
    this.invitations = new ClusterSetTokenManager(enrollment.authority());
    this.state = enrollment.authority().clusterSetState();
    this.intent = intent;
    this.view = view;
    this.self = intent.fabric().cluster();
    this.now = now;
    var settings = view.fabricSettings();
    this.routes =
        settings == null
            ? List.of()
            : settings.connectors().keySet().stream().map(view::clusterRoutes).toList();
  }

  /** Returns all known clusters by name, from the records that a cloud node stores on disk. */
  public static SortedMap<String, ClusterSetInventoryEntry> read(
      NodeEnrollmentAdmin enrollment, List<SignedRecord> stored, Instant now) throws IOException {
    return read(
        enrollment,
        enrollment.effectiveIntent(),
        PublishedAuthorityRecords.view(stored, enrollment.authority().root()),
        now);
  }

  /** Returns all known clusters by name, including this cluster. */
  public static SortedMap<String, ClusterSetInventoryEntry> read(
      NodeEnrollmentAdmin enrollment, Intent intent, TrustedFabricView view, Instant now)
      throws IOException {
    return new ClusterSetInventory(enrollment, intent, view, now).entries();
  }

  private SortedMap<String, ClusterSetInventoryEntry> entries() throws IOException {
    var names = new TreeSet<>(intent.clusterSet().clusters().keySet());
    var host = state.isMember() ? state.host() : null;
    if (host != null) {
      names.add(host.name());
      names.addAll(view.clusterSet().clusters().keySet());
    } else {
      state.activeMembers().forEach(member -> names.add(member.name()));
    }
    names.remove(self);
    var entries = new TreeMap<String, ClusterSetInventoryEntry>();
    entries.put(self, own());
    for (var name : names) {
      entries.put(name, host == null ? onHost(name) : onMember(name, host.name()));
    }
    return entries;
  }

  private ClusterSetInventoryEntry own() throws IOException {
    var failure = new ClusterSetJoiner(enrollment, () -> now).failure();
    var host = state.host();
    if (host != null && !host.left()) {
      var problem = view.clusterSet().problems().get(self);
      if (problem == null) {
        // The view may still describe an earlier cluster set.
        boolean inEffect =
            view.clusterSet().own() != null && view.clusterSet().host().equals(host.name());
        return entry(self, inEffect ? Stage.JOINED : Stage.PENDING, null, failure);
      }
      return problem.equals(TrustedClusterSetView.REMOVED)
          ? entry(
              self,
              Stage.REMOVED,
              null,
              failure.isEmpty()
                  ? "host %s has removed this cluster; join again with a new token, or run 'selvedge cluster leave'"
                      .formatted(host.name())
                  : failure)
          : entry(self, Stage.PENDING, null, problem.message());
    }
    if (!state.activeMembers().isEmpty()) {
      return entry(self, Stage.JOINED, null, failure);
    }
    if (!failure.isEmpty()) {
      return entry(self, Stage.FAILED, null, failure);
    }
    return host == null
        ? entry(self, Stage.STANDALONE, null, "")
        : entry(
            self,
            Stage.LEFT,
            null,
            "this cluster has left host %s; it needs a new token to join again"
                .formatted(host.name()));
  }

  private ClusterSetInventoryEntry onMember(String name, String host) {
    var clusterSet = view.clusterSet();
    if (clusterSet.clusters().containsKey(name)) {
      return entry(name, Stage.JOINED, null, "");
    }
    var problem = clusterSet.problems().get(name);
    return name.equals(host)
        ? entry(name, Stage.PENDING, null, problem == null ? "" : problem.message())
        : entry(
            name,
            Stage.DECLARED,
            null,
            "a member admits no clusters; create the Cluster on host " + host);
  }

  private ClusterSetInventoryEntry onHost(String name) throws IOException {
    var member = state.members().get(name);
    var token = invitations.unused(name, now);
    var expiry = token == null ? null : token.until();
    var problem = view.clusterSet().problems().get(name);
    var rejection = invitations.rejection(name);
    if (member != null && !member.removed()) {
      return view.clusterSet().clusters().containsKey(name)
          ? entry(name, Stage.JOINED, expiry, rejection)
          : entry(name, Stage.PENDING, expiry, problem == null ? "" : problem.message());
    }
    if (!rejection.isEmpty()) {
      return entry(name, Stage.FAILED, expiry, rejection);
    }
    if (token != null) {
      return entry(name, Stage.INVITED, expiry, "");
    }
    return entry(
        name,
        member == null ? Stage.DECLARED : member.left() ? Stage.LEFT : Stage.REMOVED,
        null,
        "");
  }

  private ClusterSetInventoryEntry entry(
      String name, Stage stage, @Nullable Instant expiry, String problem) {
    var trusted = stage == Stage.JOINED ? view.clusterSet().clusters().get(name) : null;
    var profile = trusted == null ? null : trusted.profile();
    boolean isSelf = name.equals(self);
    var host = state.isMember() ? state.host() : null;
    var declared = host == null && !isSelf ? intent.clusterSet().clusters().get(name) : null;
    return new ClusterSetInventoryEntry(
        name,
        isSelf,
        host == null ? isSelf && !state.activeMembers().isEmpty() : host.name().equals(name),
        stage,
        trusted != null && view.clusterSet().arePeers(self, name) ? route(name) : null,
        trusted != null
            ? trusted.admission().podCidrs()
            : isSelf ? new TreeSet<>(intent.fabric().clusterCidrs()) : new TreeSet<>(),
        trusted == null ? List.of() : TranslatedPodCidr.between(view.clusterSet(), name),
        trusted == null || declared == null
            ? new TreeSet<>()
            : MemberClusterRanges.of(trusted.published()).unrouted(declared.cidrs()),
        isSelf ? intent.clusterSet().zone() : profile == null ? "" : profile.zone(),
        isSelf ? intent.clusterSet().region() : profile == null ? "" : profile.region(),
        trusted == null
            ? new TreeSet<>()
            : new TreeSet<>(trusted.admission().communities().keySet()),
        expiry,
        problem);
  }

  private RemoteClusterRoutes.State route(String name) {
    var states =
        routes.stream()
            .flatMap(each -> Stream.ofNullable(each.clusters().get(name)))
            .map(RemoteClusterRoutes.Route::state)
            .toList();
    return Stream.of(RemoteClusterRoutes.State.DIRECT, RemoteClusterRoutes.State.RELAYED)
        .filter(states::contains)
        .findFirst()
        .orElse(RemoteClusterRoutes.State.DOWN);
  }
}
