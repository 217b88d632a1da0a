// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.actors.behavior.IntentReconciler;
import io.selvedge.authority.clusterset.ClusterSetIntentAssembler;
import io.selvedge.authority.clusterset.ClusterSetRecordPresenceCheck;
import io.selvedge.authority.clusterset.ClusterSetState;
import io.selvedge.authority.clusterset.ClusterSetStateUpdater;
import io.selvedge.authority.clusterset.JoinedHostCluster;
import io.selvedge.authority.files.ClusterSetStore;
import io.selvedge.model.ClusterSetAdmission;
import io.selvedge.model.Intent;
import io.selvedge.model.MemberClusterProfile;
import io.selvedge.model.Problem;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.record.SignedRecordFilters;
import io.selvedge.replication.trust.TrustedAuthorities;
import io.selvedge.replication.trust.TrustedClusterSetView;
import io.selvedge.replication.trust.TrustedFabricView;
import io.selvedge.replication.trust.TrustedMemberCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Performs the I/O for the {@link ClusterSetIntentAssembler}: maintains the {@link
 * ClusterSetStore}, and passes the stored records of other clusters to the local node agent. It
 * needs no API server. Only the thread of the {@link IntentController} uses it.
 */
final class ClusterSetStatePersister {
  /** The interval at which the node's view is compared with the view of the last plan. */
  static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  /** The time for which a cluster that has left retains its tunnels in order to notify the host. */
  private static final Duration LEAVE_GRACE_PERIOD = Duration.ofSeconds(5);

  private final ClusterSetStore store;
  private final IntentReconciler reconciler;
  private final ClusterSetRecordLookup records;
  private final Consumer<List<SignedRecord>> publish;

  /** The parts of the view on which the last plan depends; empty for a standalone fabric. */
  private List<Object> inputs = List.of();

  private @Nullable TrustedAuthorities authorities;
  private List<SignedRecord> trust = List.of();
  private List<String> savedHostRecords = List.of();
  private @Nullable Long leftAtNanos;
  private boolean notifyingHost;
  private boolean comparedWithJournal;

  ClusterSetStatePersister(
      ClusterSetStore store,
      IntentReconciler reconciler,
      ClusterSetRecordLookup records,
      Consumer<List<SignedRecord>> publish) {
    this.store = store;
    this.reconciler = reconciler;
    this.records = records;
    this.publish = publish;
  }

  TrustedFabricView view() {
    return records.view().get();
  }

  /** Returns whether the plan depends on the node's view, so that the view must be polled. */
  boolean followsView() {
    return !inputs.isEmpty();
  }

  /** Returns whether {@link #plan} must be called again although no file or object has changed. */
  boolean isOutdated() {
    return followsView()
        && ((notifyingHost && !isInGracePeriod()) || !inputs.equals(inputs(view())));
  }

  private static List<Object> inputs(TrustedFabricView view) {
    return List.of(
        view.clusterSet(), view.trust(), Optional.ofNullable(view.settings()), view.grants());
  }

  /**
   * Updates the store and returns the desired state for the entities.
   *
   * @param isAbsent see {@link ClusterSetStateUpdater#nextState}
   * @param onInvalidFile receives a message for each invalid file of the store
   */
  ClusterSetIntentAssembler.Result plan(
      Intent intent, Predicate<String> isAbsent, Consumer<Problem> onInvalidFile)
      throws IOException,
          IntentReconciler.NoReplyException,
          InterruptedException,
          ExecutionException,
          TimeoutException {
    var view = view();
    if (followsView()) {
      inputs = inputs(view); // A failure below must not make every poll start another attempt.
    }
    var stored = store.read();
    stored.problems().forEach(onInvalidFile);
    var recovered = recover(intent.fabric().cluster(), stored.state(), view);
    inputs =
        ClusterSetStateUpdater.isStandalone(intent, recovered, view) ? List.of() : inputs(view);
    if (inputs.isEmpty()) {
      return ClusterSetIntentAssembler.plan(intent, recovered, view, List.of(), false);
    }
    var state =
        update(recovered, now -> ClusterSetStateUpdater.nextState(intent, now, view, isAbsent));
    var missing =
        state.remoteRecords().stream()
            .filter(record -> !ClusterSetRecordPresenceCheck.isStored(record, view))
            .toList();
    if (!missing.isEmpty()) {
      publish.accept(missing);
    }
    saveHostRecords(state, view.clusterSet());
    saveMemberProfiles(state, view);
    if (!Objects.equals(view.trust(), authorities)) {
      trust = records.trust(view);
      authorities = view.trust();
    }
    var host = state.host();
    if (host == null
        || !host.left()
        || view.clusterSet().own() == null
        || view.clusterSet().isHost()) {
      leftAtNanos = null;
    } else if (leftAtNanos == null) {
      leftAtNanos = System.nanoTime();
    }
    notifyingHost = isInGracePeriod();
    return ClusterSetIntentAssembler.plan(intent, state, view, trust, notifyingHost);
  }

  private boolean isInGracePeriod() {
    return leftAtNanos != null && System.nanoTime() - leftAtNanos < LEAVE_GRACE_PERIOD.toNanos();
  }

  /**
   * Updates the store from the journal, because a file may be lost or outdated. After the first
   * call, a member's entity is queried only if the view suggests that the result would matter.
   */
  private ClusterSetState recover(String self, ClusterSetState state, TrustedFabricView view)
      throws IOException, IntentReconciler.NoReplyException, InterruptedException {
    boolean restored = store.isRestored();
    boolean all = restored || !comparedWithJournal;
    var expected =
        state.recovered(self, ClusterSetRecordPresenceCheck.ownRecords(view), false).members();
    Predicate<String> mayDiffer =
        id -> {
          var member = state.members().get(id);
          return all
              || member == null
              || member.version().endPending()
              || !member.equals(expected.get(id));
        };
    var published =
        SignedRecordFilters.decoded(reconciler.publishedMemberships(mayDiffer)).stream()
            .map(DecodedRecord::payload)
            .toList();
    var recovered = update(state, now -> now.recovered(self, published, restored));
    comparedWithJournal = true;
    if (restored) {
      store.finishRestore();
    }
    return recovered;
  }

  /** Saves the host's current records, so that a restored member finds the current connectors. */
  private void saveHostRecords(ClusterSetState state, TrustedClusterSetView clusterSet)
      throws IOException, InterruptedException, ExecutionException, TimeoutException {
    var own = clusterSet.own();
    var host = clusterSet.clusters().get(clusterSet.host());
    // Just after a join, the view may still describe the cluster set that this cluster hosted.
    if (!state.isMember() || own == null || host == null || clusterSet.isHost()) {
      return;
    }
    var versions = Stream.concat(host.records().stream(), own.records().stream().limit(1)).toList();
    if (!versions.equals(savedHostRecords)) {
      var needed =
          Set.of(
              MemberClusterProfile.subject(host.name()),
              ClusterSetAdmission.subject(host.name(), host.name()),
              ClusterSetAdmission.subject(host.name(), own.name()));
      var current = records.hostRecords();
      update(
          state,
          now -> {
            var joined = now.host();
            if (joined == null || !joined.root().equals(host.admission().root())) {
              return now;
            }
            var all =
                Stream.concat(joined.records().stream(), current.stream())
                    .filter(record -> needed.contains(record.subject()));
            return now.with(
                new JoinedHostCluster(
                    joined.name(),
                    joined.root(),
                    SignedRecordFilters.newest(all.toList()),
                    joined.left(),
                    joined.version()));
          });
      savedHostRecords = versions;
    }
  }

  /**
   * Saves the profile of each member whose connectors or authority have changed. The profile from a
   * join request is not replaced before the node has received it.
   */
  private void saveMemberProfiles(ClusterSetState state, TrustedFabricView view)
      throws IOException, InterruptedException, ExecutionException, TimeoutException {
    for (var member : state.activeMembers()) {
      var cluster = view.clusterSet().clusters().get(member.name());
      var saved = member.profile();
      if (cluster == null
          || cluster.profile() == null
          || !cluster.admission().root().equals(member.root())) {
        continue;
      }
      boolean keepsSaved =
          saved != null
              && (isCurrent(cluster, saved)
                  || !ClusterSetRecordPresenceCheck.isReflected(saved, view));
      if (keepsSaved) {
        continue;
      }
      for (var profile : records.profiles(cluster)) {
        if (isCurrent(cluster, profile)) {
          update(
              state,
              now ->
                  member.equals(now.members().get(member.name()))
                      ? now.with(member.withProfile(profile))
                      : now);
        }
      }
    }
  }

  private static boolean isCurrent(TrustedMemberCluster cluster, SignedRecord record) {
    return record.decodePayload() instanceof MemberClusterProfile profile
        && !profile.left()
        && cluster.authorities().contains(record.writer())
        && profile.connectors().equals(cluster.connectors());
  }

  /** Applies a change to the store, without locking it if the change has no effect. */
  private ClusterSetState update(ClusterSetState known, UnaryOperator<ClusterSetState> change)
      throws IOException {
    return change.apply(known).equals(known) ? known : store.update(change);
  }
}
