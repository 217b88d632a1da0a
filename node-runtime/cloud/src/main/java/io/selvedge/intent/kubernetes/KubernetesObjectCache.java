// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.model.PersistentSortedMap;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Caches the Kubernetes objects of one kind and detects suspicious changes to them.
 *
 * <p>A deletion is accepted unless it is inferred from a list that may be wrong, as after a restore
 * from backup, or it exceeds the kind's {@link BulkDeletionLimit}. Not thread-safe.
 */
final class KubernetesObjectCache {
  /**
   * The largest normal increase of the API server's resource version between two lists. A larger
   * jump indicates a restore from backup, because an etcd restore can deliberately raise the
   * version far above all earlier values.
   */
  private static final long MAX_VERSION_JUMP = 500_000_000;

  /**
   * Pending deletions are evaluated as a batch once no further deletion has arrived for this long.
   */
  private static final Duration QUIET_PERIOD = Duration.ofSeconds(1);

  /**
   * The maximum time that a deletion remains pending while further deletions continue to arrive.
   */
  private static final Duration MAX_BATCH_DELAY = Duration.ofSeconds(10);

  private PersistentSortedMap<String, Entry> objects = PersistentSortedMap.empty();
  private final long previousVersion;
  private final BulkDeletionLimit limit;
  private final SortedSet<String> pendingDeletions = new TreeSet<>();
  private Instant pendingSince = Instant.MAX;
  private Instant due = Instant.MAX;
  private long version;
  private long anomalyVersion;
  private boolean requiresObservedDeletion;
  private long acceptedVersion;
  private long replayVersion;

  /** The reason why a change to an object is not accepted until a user confirms it. */
  enum SuspiciousChange {
    /** More objects were deleted at once than the limit allows. */
    MASS_DELETION,
    /** The API server listed no objects of the kind, and may have lost its data. */
    EMPTIED,
    /** The API server's resource versions went backwards, so it has lost changes. */
    ROLLED_BACK,
    /**
     * The API server was restored from a backup, and now has an object that had been deleted or was
     * never seen before.
     */
    REAPPEARED,
    /**
     * A list lacks a policy whose deletion was not observed. A restore from backup leaves no other
     * trace once the server's resource version has caught up.
     */
    VANISHED
  }

  /**
   * The cached state of one object.
   *
   * @param version the object's last resource version, or the server's version when the object went
   *     missing; 0 if the server has not reported the object yet
   * @param declared the object's content on the server; null if the server does not have the object
   * @param anomaly the reason why this state needs confirmation; null if it is accepted
   */
  record Entry(
      long version,
      IntentSourceReadResult.@Nullable Snapshot declared,
      @Nullable SuspiciousChange anomaly) {
    private static Entry before(DeclaredManifestObject declaration) {
      return new Entry(
          0, new IntentSourceReadResult.Snapshot(List.of(declaration), List.of()), null);
    }

    boolean hasProblem() {
      return anomaly != null || (declared != null && !declared.rejections().isEmpty());
    }

    private boolean isMissing() {
      return anomaly != null && declared == null;
    }
  }

  /**
   * Creates the cache.
   *
   * @param before the accepted objects by name, as stored by the previous run of this process
   * @param previousVersion the API server's resource version at that time; 0 if unknown
   */
  KubernetesObjectCache(
      Map<String, DeclaredManifestObject> before, long previousVersion, BulkDeletionLimit limit) {
    before.forEach((name, declaration) -> set(name, Entry.before(declaration)));
    this.previousVersion = previousVersion;
    this.limit = limit;
  }

  /** Accepts a deletion without confirmation only if a watch event reports it. */
  void requireObservedDeletion() {
    requiresObservedDeletion = true;
  }

  /**
   * Sets the resource version up to which the previous run of this process accepted every change of
   * this kind. An unknown object or content that is not newer comes from a backup.
   */
  void acceptedUpTo(long version) {
    acceptedVersion = version;
  }

  /**
   * Returns the resource version after which the policies that the last list lacked were deleted,
   * if they were deleted at all. Returns 0 if the list lacked none, or the version is unknown.
   */
  long replayVersion() {
    return replayVersion;
  }

  /** Returns whether the stored objects, by name, reflect every valid change and deletion. */
  boolean matches(Map<String, DeclaredManifestObject> stored) {
    for (var entry : objects.entrySet()) {
      var own = stored.get(entry.getKey());
      var contents = contents(entry.getValue().declared());
      if (!contents.isEmpty() && (own == null || !contents.contains(own.content()))) {
        return false;
      }
    }
    return objects.keySet().containsAll(stored.keySet());
  }

  /** Returns all cached objects, by name. */
  PersistentSortedMap<String, Entry> objects() {
    return objects;
  }

  /** Stores the state of an object, or removes the object if the state is null. */
  private void set(String name, @Nullable Entry entry) {
    objects = objects.with(name, entry);
  }

  /**
   * Returns the resource version up to which all changes are known, or 0 before the first complete
   * list.
   */
  long version() {
    return version;
  }

  /**
   * Applies a list or a watch event.
   *
   * @param mayBeEmpty whether an empty list is accepted as the deletion of all objects
   */
  void apply(KubernetesWatchUpdate update, boolean mayBeEmpty, Instant now) {
    switch (update) {
      case KubernetesWatchUpdate.FullList all -> applyList(all, mayBeEmpty, now);
      case KubernetesWatchUpdate.Changed(var object) -> {
        if (!isOlder(object)) {
          pendingDeletions.remove(object.name());
          put(object, null);
        }
        advance(object.version());
      }
      case KubernetesWatchUpdate.Deleted(var name, var at) -> {
        var before = objects.get(name);
        if (before != null && before.declared() != null && at >= before.version()) {
          queueDeletion(name, now);
        }
        advance(at);
      }
      case KubernetesWatchUpdate.DeletedWhileUnwatched(var name) -> {
        var entry = objects.get(name);
        if (entry != null && entry.anomaly() == SuspiciousChange.VANISHED) {
          set(name, null);
        }
      }
      case KubernetesWatchUpdate.Bookmark(var at) -> advance(at);
      case KubernetesWatchUpdate.ListDenied _ -> {}
    }
  }

  /** Returns the resource version at which an anomaly was last detected. */
  long anomalyVersion() {
    return anomalyVersion;
  }

  /**
   * Returns the time at which {@link #settle} must next be called, or {@link Instant#MAX} if no
   * deletions are pending.
   */
  Instant due() {
    return pendingDeletions.isEmpty() ? Instant.MAX : due;
  }

  /** Accepts or rejects the pending deletions once their batch is complete. */
  void settle(Instant now) {
    if (!now.isBefore(due())) {
      remove(pendingDeletions, now);
      pendingDeletions.clear();
    }
  }

  /** Accepts all changes that were waiting for confirmation. */
  void confirm() {
    objects.forEach((name, entry) -> {
      if (entry.isMissing()) {
        set(name, null);
      } else if (entry.anomaly() != null) {
        set(name, new Entry(entry.version(), entry.declared(), null));
      }
    });
  }

  private void advance(long to) {
    version = Math.max(version, to);
  }

  private void applyList(KubernetesWatchUpdate.FullList all, boolean mayBeEmpty, Instant now) {
    if (!pendingDeletions.isEmpty()) {
      // These deletions were observed, so they apply even if the list may be wrong.
      remove(pendingDeletions, now);
      pendingDeletions.clear();
    }
    long last = version == 0 ? previousVersion : version;
    long accepted = version == 0 ? acceptedVersion : version;
    replayVersion = 0;
    boolean rolledBack =
        all.version() < last
            || (last > 0 && all.version() - last > MAX_VERSION_JUMP)
            || all.version() < accepted
            || all.objects().stream().anyMatch(this::isOlder)
            || all.objects().stream().anyMatch(this::isFromBackup);
    var deleted = new TreeSet<>(objects.keySet());
    for (var object : all.objects()) {
      deleted.remove(object.name());
      put(object, rolledBack ? anomalyOf(object) : null);
    }
    version = all.version();
    deleted.stream().filter(this::hasReappeared).forEach(name -> set(name, null));
    deleted.removeIf(this::isMissing);
    if (rolledBack) {
      anomaly(deleted, SuspiciousChange.ROLLED_BACK);
    } else if (all.objects().isEmpty() && !mayBeEmpty) {
      anomaly(deleted, SuspiciousChange.EMPTIED);
    } else if (!deleted.isEmpty() && requiresObservedDeletion) {
      anomaly(deleted, SuspiciousChange.VANISHED);
      replayVersion = accepted;
    } else if (!deleted.isEmpty()) {
      remove(deleted, now);
    }
  }

  /**
   * Returns whether the first list has a valid object that the previous run of this process would
   * have stored, but did not.
   */
  private boolean isFromBackup(CachedKubernetesObject object) {
    if (version > 0
        || object.version() > acceptedVersion
        || object.declared().declarations().isEmpty()) {
      return false;
    }
    if (object.declared().declarations().getFirst()
            instanceof DeclaredManifestObject.OfFabric fabric
        && fabric.enforcesPolicies()) {
      // A Fabric may also differ because it was rejected, and this Fabric lifts no isolation.
      return false;
    }
    var before = objects.get(object.name());
    return before == null || !contents(object.declared()).equals(contents(before.declared()));
  }

  /**
   * Returns whether the object came back when the API server was restored from a backup, and no
   * user has confirmed it yet. Deleting such an object needs no confirmation.
   */
  private boolean hasReappeared(String name) {
    var entry = objects.get(name);
    return entry != null && entry.anomaly() == SuspiciousChange.REAPPEARED;
  }

  private boolean isMissing(String name) {
    var entry = objects.get(name);
    return entry == null || entry.isMissing();
  }

  /**
   * Returns whether the API server sent an older version of the object than the cache has, which
   * means that the server has lost changes. An object that is not cached is also old if its
   * resource version is not above the cache's version, because the cache would already have
   * received it.
   */
  private boolean isOlder(CachedKubernetesObject object) {
    var before = objects.get(object.name());
    return before == null
        ? object.version() <= version
        : before.declared() != null && object.version() < before.version();
  }

  /**
   * Returns the anomaly of an object listed by a server that has lost changes, or null if the
   * object is unaffected.
   */
  private @Nullable SuspiciousChange anomalyOf(CachedKubernetesObject object) {
    var before = objects.get(object.name());
    if (before == null) {
      var declared = object.declared();
      boolean hasEffect = !declared.declarations().isEmpty() || !declared.rejections().isEmpty();
      return hasEffect ? SuspiciousChange.REAPPEARED : null;
    }
    boolean contentChanged =
        before.version() == 0 && !contents(object.declared()).equals(contents(before.declared()));
    return contentChanged || isOlder(object) ? SuspiciousChange.ROLLED_BACK : null;
  }

  /** Returns the content of the declarations without their source locations. */
  private static List<Object> contents(IntentSourceReadResult.@Nullable Snapshot declared) {
    return declared == null
        ? List.of()
        : declared.declarations().stream().map(DeclaredManifestObject::content).toList();
  }

  private void queueDeletion(String name, Instant now) {
    if (hasReappeared(name) || limit.isUnlimited()) {
      set(name, null);
      return;
    }
    if (pendingDeletions.isEmpty()) {
      pendingSince = now;
    }
    pendingDeletions.add(name);
    var last = pendingSince.plus(MAX_BATCH_DELAY);
    due = now.plus(QUIET_PERIOD).isBefore(last) ? now.plus(QUIET_PERIOD) : last;
  }

  /**
   * Stores an object in the cache. The object's anomaly (its need for confirmation) is updated only
   * if its content has changed. Otherwise a kubelet's routine update of its Node would clear the
   * anomaly.
   */
  private void put(CachedKubernetesObject object, @Nullable SuspiciousChange anomaly) {
    var before = objects.get(object.name());
    if (before == null || !hasSameContent(object.declared(), before.declared())) {
      set(object.name(), new Entry(object.version(), object.declared(), anomaly));
    } else if (before.anomaly() == null) {
      // Later stages retain an unchanged declaration, so an equal copy would waste memory.
      boolean isEqual = object.declared().equals(before.declared());
      var declared = isEqual ? before.declared() : object.declared();
      set(object.name(), new Entry(object.version(), declared, null));
    }
  }

  private static boolean hasSameContent(
      IntentSourceReadResult.Snapshot now, IntentSourceReadResult.@Nullable Snapshot before) {
    return before != null
        && (now.equals(before)
            || (now.rejections().equals(before.rejections())
                && contents(now).equals(contents(before))));
  }

  private void remove(Collection<String> deleted, Instant now) {
    int present = (int) objects.values().stream().filter(each -> each.anomaly() == null).count();
    if (limit.isUnlimited() || limit.tryRemove(deleted.size(), present, now)) {
      deleted.forEach(name -> set(name, null));
    } else {
      anomaly(deleted, SuspiciousChange.MASS_DELETION);
    }
  }

  private void anomaly(Collection<String> deleted, SuspiciousChange anomaly) {
    if (anomaly == SuspiciousChange.ROLLED_BACK || !deleted.isEmpty()) {
      anomalyVersion = version;
    }
    deleted.forEach(name -> set(name, new Entry(version, null, anomaly)));
  }
}
