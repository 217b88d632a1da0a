// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import io.selvedge.authority.clusterset.RemoteClusterOverlapCheck;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.authority.files.NodeKeyRegistrationStore;
import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.ImmutableFabricFieldCheck;
import io.selvedge.intent.IntentLoadResult;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSource;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.LastGoodManifestObjects;
import io.selvedge.intent.ManifestErrorSummary;
import io.selvedge.intent.ReservedCidrs;
import io.selvedge.intent.RoleApprovals;
import io.selvedge.intent.UnreachableNodeIndex;
import io.selvedge.intent.directory.DirectoryIntentSource;
import io.selvedge.intent.kubernetes.KubernetesIntentSource;
import io.selvedge.intent.kubernetes.KubernetesObjectListener;
import io.selvedge.intent.kubernetes.ResourceVersionCheckpointFile;
import io.selvedge.intent.manifest.EffectiveIntentBuilder;
import io.selvedge.intent.manifest.HostnameResolver;
import io.selvedge.model.ClusterSetIntent;
import io.selvedge.model.Intent;
import io.selvedge.model.PrivilegeLevel;
import io.selvedge.model.Problem;
import io.selvedge.node.status.StaleDesiredStateReasons;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Follows the source of the desired state, and assembles its objects into the intent that is in
 * effect. Only the thread of the {@link IntentController} may call {@link #load} and read its
 * results, unless a method states otherwise.
 */
final class IntentLoader implements AutoCloseable {
  private final String cluster;
  private final JournalLossCheck lossCheck;
  private final ClusterSetStatePersister clusterSet;
  private final Runnable onLoaded;
  private final EffectiveIntentBuilder effectiveIntent;
  private final IntentSource source;
  private final String sourceName;
  private final NodeKeyRegistrationStore registrations;
  private RoleApprovals approvals = new RoleApprovals(Map.of(), _ -> true);

  /** The approvals before the last withdrawal, which callers see until they notice the change. */
  private @Nullable Map<String, PrivilegeLevel> outdatedApprovals;

  private final UnreachableNodeIndex unknownNodeIndex = new UnreachableNodeIndex();
  private volatile @Nullable IntentSourceReadResult declared;

  /** The last snapshot of the source, until it has been assembled into an intent. */
  private final AtomicReference<IntentSourceReadResult.@Nullable Snapshot> unprocessed =
      new AtomicReference<>();

  private @Nullable LoadedSnapshot lastReading;
  private volatile @Nullable Intent intent;
  private LastGoodManifestObjects accepted = LastGoodManifestObjects.EMPTY;

  /** The snapshot from which the intent was assembled; null if it was loaded from disk. */
  private IntentSourceReadResult.@Nullable Snapshot acceptedSnapshot;

  private @Nullable String acceptedHash;
  private volatile Set<String> unknownNodes = Set.of();
  private ReservedCidrs reservedCidrs = new ReservedCidrs(LastGoodManifestObjects.EMPTY);

  /** A snapshot of the source and the result of assembling it. */
  record LoadedSnapshot(IntentSourceReadResult.Snapshot declared, IntentLoadResult result) {}

  /**
   * Reads the stored objects, but not yet the source.
   *
   * @param objects receives the objects of a Kubernetes source
   * @param onLoaded runs whenever a snapshot of the source was assembled into an intent
   */
  IntentLoader(
      AuthorityDirectories directories,
      String cluster,
      JournalLossCheck lossCheck,
      ClusterSetStatePersister clusterSet,
      KubernetesObjectListener objects,
      Runnable onLoaded) {
    this.cluster = cluster;
    this.lossCheck = lossCheck;
    this.clusterSet = clusterSet;
    this.onLoaded = onLoaded;
    this.registrations = new NodeKeyRegistrationStore(directories.registrations());
    this.effectiveIntent =
        new EffectiveIntentBuilder(directories.lastGood(), HostnameResolver.system());
    var kubernetes = directories.cluster();
    if (kubernetes == null) {
      this.source = new DirectoryIntentSource(directories.intent());
      this.sourceName = String.valueOf(directories.intent().getFileName());
    } else {
      var versionFile = new ResourceVersionCheckpointFile(directories.clusterVersion());
      if (effectiveIntent.hasDamagedFile()) {
        versionFile.forgetPolicyVersions();
      }
      this.source =
          new KubernetesIntentSource(
              kubernetes.access(),
              kubernetes.kinds(),
              effectiveIntent::acceptedOfKinds,
              versionFile,
              kubernetes.removalLimit(),
              objects);
      this.sourceName = "kubernetes";
    }
  }

  /** Starts the source, which calls {@code onChange} on its own thread. */
  void start(Runnable onChange) {
    source.start(now -> {
      if (now instanceof IntentSourceReadResult.Snapshot whole) {
        unprocessed.set(whole);
      }
      declared = now;
      onChange.run();
    });
  }

  @Override
  public void close() {
    source.close();
  }

  /**
   * Loads the latest declared objects into the intent, and returns messages for the parts that were
   * rejected.
   */
  SortedSet<Problem> load(RoleApprovals current) throws IOException {
    if (current.levels().equals(outdatedApprovals)) {
      approvals = registrations.read().approvals();
    } else {
      approvals = current;
      outdatedApprovals = null;
    }
    var problems = loadDeclared();
    effectiveIntent.damageReport().ifPresent(report -> problems.add(Problem.error(report)));
    return problems;
  }

  private SortedSet<Problem> loadDeclared() throws IOException {
    return switch (declared) {
      case null -> new TreeSet<>();
      case IntentSourceReadResult.Unreadable(var reason) -> {
        // A deletion must apply even if the source failed immediately after reporting it.
        var skipped = unprocessed.get();
        if (skipped != null && read(skipped) instanceof IntentLoadResult.Loaded loaded) {
          accept(loaded);
        }
        yield onUnreadable(reason);
      }
      case IntentSourceReadResult.Snapshot whole ->
          switch (read(whole)) {
            case IntentLoadResult.Loaded loaded -> {
              accept(loaded);
              yield ManifestErrorSummary.of(loaded.errors());
            }
            case IntentLoadResult.Rejected(var errors) -> ManifestErrorSummary.of(errors);
            case IntentLoadResult.Unreadable(var reason) -> onUnreadable(reason);
          };
    };
  }

  private IntentLoadResult read(IntentSourceReadResult.Snapshot whole) throws IOException {
    var immutableFields = new ImmutableFabricFieldCheck(cluster, lossCheck.fabricCidr());
    var current = intent;
    var checked =
        RemoteClusterOverlapCheck.check(
            immutableFields.check(whole),
            clusterSet.view(),
            current == null ? ClusterSetIntent.NONE : current.clusterSet());
    var before = effectiveIntent.lastGood();
    checked = approvals.check(checked, before);
    var reading = immutableFields.check(effectiveIntent.update(sourceName, checked));
    withdrawApprovals(before);
    if (reading instanceof IntentLoadResult.Loaded) {
      acceptedSnapshot = whole;
      onLoaded.run();
    }
    unprocessed.compareAndSet(whole, null);
    lastReading = new LoadedSnapshot(whole, reading);
    return reading;
  }

  /** Lowers the approval of each Node that was demoted or deleted, so that it cannot undo that. */
  private void withdrawApprovals(LastGoodManifestObjects before) throws IOException {
    for (var node : approvals.levels().keySet()) {
      var now = RoleApprovals.acceptedLevel(node, effectiveIntent.lastGood());
      if (RoleApprovals.acceptedLevel(node, before).exceeds(now)
          && approvals.levelOf(node).exceeds(now)) {
        registrations.approve(node, now);
        outdatedApprovals = Objects.requireNonNullElse(outdatedApprovals, approvals.levels());
      }
    }
  }

  private void accept(IntentLoadResult.Loaded loaded) {
    intent = loaded.intent();
    unknownNodes = Set.copyOf(unknownNodeIndex.namesIn(loaded.good()));
    reservedCidrs = new ReservedCidrs(loaded.good());
    accepted = loaded.good();
    acceptedHash = effectiveIntent.id(accepted);
  }

  /**
   * Handles manifests that cannot be read, and returns the problem to report. The last valid
   * desired state stays in effect, and is loaded from disk after a restart, so that nodes can still
   * join and be revoked.
   */
  private SortedSet<Problem> onUnreadable(String reason) {
    if (intent == null
        && effectiveIntent.stored(sourceName) instanceof IntentLoadResult.Loaded loaded) {
      accept(loaded);
    }
    return new TreeSet<>(
        List.of(Problem.error(reason + "; the previous desired state stays in effect")));
  }

  /** Returns the state of the source, for the node's metrics. Any thread may call this method. */
  StaleDesiredStateReasons sourceState() {
    return switch (declared) {
      case null -> new StaleDesiredStateReasons(0, false);
      case IntentSourceReadResult.Unreadable _ -> new StaleDesiredStateReasons(0, true);
      case IntentSourceReadResult.Snapshot whole ->
          new StaleDesiredStateReasons(whole.unconfirmed().size(), false);
    };
  }

  /** Returns whether the source has delivered its objects or an error. */
  boolean hasReadSource() {
    return declared != null;
  }

  boolean isSourceUnreadable() {
    return declared instanceof IntentSourceReadResult.Unreadable;
  }

  /** Returns whether the source currently declares a Node. Any thread may call this method. */
  boolean declaresNode(String name) {
    var key = DeclaredManifestObject.key("Node", name);
    return declared instanceof IntentSourceReadResult.Snapshot whole
        && whole.byTitle(IntentObjectKind.NODE).containsKey(key);
  }

  /** Returns whether the source of the intent certainly has no Cluster with the given name. */
  boolean lacksCluster(String name) {
    return acceptedSnapshot != null && acceptedSnapshot.lacks("Cluster", name);
  }

  /** Returns the keys of the objects whose change awaits confirmation. */
  Set<String> unconfirmedKeys() {
    return acceptedSnapshot == null ? Set.of() : effectiveIntent.unconfirmedKeys(acceptedSnapshot);
  }

  /** Returns the intent in effect, or null if there is none. Any thread may call this method. */
  @Nullable Intent intent() {
    return intent;
  }

  @Nullable LoadedSnapshot lastReading() {
    return lastReading;
  }

  LastGoodManifestObjects accepted() {
    return accepted;
  }

  /** Returns the {@link EffectiveIntentBuilder#id} of the accepted objects. */
  @Nullable String acceptedHash() {
    return acceptedHash;
  }

  /** Returns the names of the Nodes whose Ready condition is Unknown. */
  Set<String> unknownNodes() {
    return unknownNodes;
  }

  ReservedCidrs reservedCidrs() {
    return reservedCidrs;
  }
}
