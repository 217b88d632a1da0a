// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.IntentSourceReadResult.Rejection;
import io.selvedge.intent.ManifestError;
import io.selvedge.intent.RestrictionsFromInvalidManifest;
import io.selvedge.intent.SortedManifestObjectList;
import io.selvedge.intent.SourceLocation;
import io.selvedge.intent.kubernetes.KubernetesObjectCache.SuspiciousChange;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import io.selvedge.model.PersistentSortedMap;
import io.selvedge.model.TextFormatting;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds the desired state from all updates that the Kubernetes API server has sent so far.
 *
 * <p>Deletions take effect immediately, with two exceptions that a user must confirm by annotating
 * a Fabric with a confirmation code. If a list may be wrong, the objects retain their last good
 * state, and a network policy that is merely absent from a list is never trusted to be deleted. If
 * many Nodes are deleted at once, they lose their access but retain their keys, because the
 * revocation of a key cannot be undone. Not thread-safe.
 */
public final class IntentCache {
  /** The Fabric annotation with which users confirm changes that look like a mistake. */
  static final String CONFIRM_ANNOTATION = "selvedge.io/confirm-removal";

  private static final int MAX_LISTED_NAMES = 5;

  private final Map<IntentObjectKind, KubernetesObjectCache> kinds =
      new EnumMap<>(IntentObjectKind.class);
  private final Set<IntentObjectKind> listed = new HashSet<>();
  private final Set<IntentObjectKind> denied = EnumSet.noneOf(IntentObjectKind.class);
  private String confirmation = "";

  /** The objects of each kind that {@link #declarations} and {@link #problems} reflect. */
  private final Map<IntentObjectKind, PersistentSortedMap<String, KubernetesObjectCache.Entry>>
      indexed = new EnumMap<>(IntentObjectKind.class);

  /** The objects that have an anomaly or a rejection, by kind and name. */
  private final Map<IntentObjectKind, SortedMap<String, KubernetesObjectCache.Entry>> problems =
      new EnumMap<>(IntentObjectKind.class);

  private SortedManifestObjectList declarations = SortedManifestObjectList.EMPTY;

  /**
   * Creates the cache.
   *
   * @param watchedKinds the kinds that are listed and watched
   * @param before the accepted objects, as stored by the previous run of this process
   * @param previousVersion the API server's resource version at that time; 0 if unknown
   * @param limit supplies the limit for deletions of Nodes
   */
  public IntentCache(
      Set<IntentObjectKind> watchedKinds,
      Collection<DeclaredManifestObject> before,
      long previousVersion,
      Supplier<BulkDeletionLimit> limit) {
    for (var kind : watchedKinds) {
      kinds.put(
          kind,
          new KubernetesObjectCache(
              byName(kind, before),
              previousVersion,
              kind == IntentObjectKind.NODE ? limit.get() : BulkDeletionLimit.none()));
      if (kind.isPolicy()) {
        of(kind).requireObservedDeletion();
      }
    }
  }

  private static Map<String, DeclaredManifestObject> byName(
      IntentObjectKind kind, Collection<DeclaredManifestObject> all) {
    var prefix = kind.kindName() + " ";
    var objects = new HashMap<String, DeclaredManifestObject>();
    for (var each : all) {
      var title = each.title();
      if (title.startsWith(prefix)) {
        objects.put(title.substring(prefix.length()), each);
      }
    }
    return objects;
  }

  /** Returns whether the stored objects reflect every valid change and deletion of a kind. */
  boolean matches(IntentObjectKind kind, Collection<DeclaredManifestObject> stored) {
    return of(kind).matches(byName(kind, stored));
  }

  /** See {@link KubernetesObjectCache#acceptedUpTo}. */
  public void acceptedUpTo(IntentObjectKind kind, long version) {
    of(kind).acceptedUpTo(version);
  }

  /** Returns the version up to which all changes of a kind are accepted, or 0 if unknown. */
  public long acceptedVersion(IntentObjectKind kind) {
    return of(kind).objects().values().stream().allMatch(each -> each.anomaly() == null)
        ? version(kind)
        : 0;
  }

  /** See {@link KubernetesObjectCache#replayVersion}. */
  long replayVersion(IntentObjectKind kind) {
    return of(kind).replayVersion();
  }

  /** Returns false if the Fabric certainly disables network policies. */
  boolean needsPods() {
    var fabrics = of(IntentObjectKind.FABRIC).objects().values();
    return fabrics.isEmpty() || !fabrics.stream().allMatch(IntentCache::disablesPolicies);
  }

  private static boolean disablesPolicies(KubernetesObjectCache.Entry entry) {
    return entry.anomaly() == null
        && entry.declared() != null
        && entry.declared().declarations().stream()
            .anyMatch(each ->
                each instanceof DeclaredManifestObject.OfFabric fabric
                    && !fabric.enforcesPolicies());
  }

  /** Stops waiting for a list of a kind that is not needed. Its cached objects remain. */
  void skip(IntentObjectKind kind) {
    listed.add(kind);
    denied.remove(kind);
  }

  /** Returns the resource version up to which all objects of a kind are known. */
  long version(IntentObjectKind kind) {
    return of(kind).version();
  }

  public void apply(IntentObjectKind kind, KubernetesWatchUpdate update, Instant now) {
    of(kind).apply(update, mayBeEmpty(kind), now);
    if (!kind.isSupported()) {
      // These objects have no effect, so there is no earlier state to protect.
      of(kind).confirm();
    }
    switch (update) {
      case KubernetesWatchUpdate.ListDenied _ -> {
        listed.add(kind);
        denied.add(kind);
      }
      case KubernetesWatchUpdate.FullList(_, var objects) -> {
        listed.add(kind);
        denied.remove(kind);
        objects.forEach(this::readConfirmation);
      }
      case KubernetesWatchUpdate.Changed(var object) -> readConfirmation(object);
      case KubernetesWatchUpdate.Deleted _,
          KubernetesWatchUpdate.DeletedWhileUnwatched _,
          KubernetesWatchUpdate.Bookmark _ -> {}
    }
    applyConfirmation();
  }

  /**
   * Returns whether an empty list of a kind is plausible. A working cluster always has a Fabric, a
   * Node and the Service {@code kubernetes}. An API server without a Fabric, which is listed first,
   * may have lost all its data.
   */
  private boolean mayBeEmpty(IntentObjectKind kind) {
    return kind != IntentObjectKind.FABRIC
        && kind != IntentObjectKind.NODE
        && kind != IntentObjectKind.SERVICE
        && of(IntentObjectKind.FABRIC).objects().values().stream()
            .anyMatch(fabric -> fabric.declared() != null);
  }

  /**
   * Returns the time at which {@link #settle} must next be called, or {@link Instant#MAX} if no
   * deletions are pending.
   */
  Instant due() {
    return Collections.min(kinds.values().stream().map(KubernetesObjectCache::due).toList());
  }

  /**
   * Evaluates the pending deletions as a batch, because many deletions in quick succession may also
   * be a mistake.
   */
  void settle(Instant now) {
    kinds.values().forEach(cache -> cache.settle(now));
    applyConfirmation();
  }

  private void applyConfirmation() {
    if (!confirmation.isEmpty() && confirmation.equals(confirmationCode())) {
      kinds.values().forEach(KubernetesObjectCache::confirm);
    }
  }

  private void readConfirmation(CachedKubernetesObject object) {
    if (!object.confirmation().isEmpty()) {
      confirmation = object.confirmation();
    }
  }

  /**
   * Returns the declarations and rejections of all objects, or {@link
   * IntentSourceReadResult.Unreadable} until every kind has been listed.
   */
  public IntentSourceReadResult declared() {
    if (listed.size() < kinds.size()) {
      return new IntentSourceReadResult.Unreadable(
          "not all resource kinds have been listed from the API server yet");
    }
    var rejections = new ArrayList<Rejection>();
    for (var kind : kinds.keySet()) {
      var anomalies = EnumSet.noneOf(SuspiciousChange.class);
      for (var object : index(kind).values()) {
        if (object.anomaly() != null) {
          anomalies.add(object.anomaly());
        } else if (object.declared() != null) {
          rejections.addAll(object.declared().rejections());
        }
      }
      for (var anomaly : anomalies) {
        rejections.addAll(rejectionsFor(kind, anomaly));
      }
    }
    denied.forEach(kind -> rejections.add(denied(kind)));
    return new IntentSourceReadResult.Snapshot(declarations, rejections);
  }

  /** Processes the changed objects of a kind, and returns all its objects that have problems. */
  private SortedMap<String, KubernetesObjectCache.Entry> index(IntentObjectKind kind) {
    var before = indexed.getOrDefault(kind, PersistentSortedMap.empty());
    var now = of(kind).objects();
    var own = problems.computeIfAbsent(kind, _ -> new TreeMap<>());
    var next = declarations;
    for (var name : now.changedKeys(before)) {
      var entry = now.get(name);
      var outdated = accepted(before.get(name));
      var current = accepted(entry);
      if (!current.equals(outdated)) {
        for (var declaration : outdated) {
          next = next.without(declaration.title());
        }
        for (var declaration : current) {
          next = next.with(declaration);
        }
      }
      own.compute(name, (_, _) -> entry != null && entry.hasProblem() ? entry : null);
    }
    declarations = next;
    indexed.put(kind, now);
    return own;
  }

  private static List<DeclaredManifestObject> accepted(
      KubernetesObjectCache.@Nullable Entry entry) {
    return entry == null || entry.anomaly() != null || entry.declared() == null
        ? List.of()
        : entry.declared().declarations();
  }

  private static Rejection denied(IntentObjectKind kind) {
    return new Rejection(
        DeclaredManifestObject.key(kind.kindName(), ""),
        new SourceLocation(kind.plural(), 0, 0, "")
            .error(
                (kind.isSupported()
                        ? "no permission to list and watch %s, so their last"
                            + " known state remains in effect"
                        : "failed to list %s, so Selvedge cannot warn about"
                            + " these objects, which it does not support")
                    .formatted(kind.fullName()),
                KubeApiConnectionConfig.RBAC_FIX));
  }

  /**
   * Rejects all objects of a kind that have the given anomaly. They share one error, because the
   * cause and the fix are the same.
   */
  private List<Rejection> rejectionsFor(IntentObjectKind kind, SuspiciousChange anomaly) {
    var objects = of(kind).objects();
    var names =
        objects.entrySet().stream()
            .filter(each -> each.getValue().anomaly() == anomaly)
            .map(Map.Entry::getKey)
            .toList();
    var list = TextFormatting.abbreviate(names, MAX_LISTED_NAMES);
    var problem =
        switch (anomaly) {
          case MASS_DELETION ->
              ("%d of %d objects were deleted at once; these nodes have lost their Communities and"
                      + " cloud access, but their keys are not revoked yet: %s")
                  .formatted(names.size(), objects.size(), list);
          case EMPTIED ->
              "the API server lists no objects of this kind and may have lost its data, so the last"
                  + " known state of these objects remains in effect: "
                  + list;
          case ROLLED_BACK ->
              "the API server has lost changes, as after a restore from backup, so the last known"
                  + " state of these objects remains in effect: "
                  + list;
          case VANISHED ->
              "the API server no longer lists these policies, but their deletion was not observed"
                  + " and the server may have been restored from backup, so they remain in effect: "
                  + list;
          case REAPPEARED ->
              "unexpected objects appeared on the API server, as"
                  + " after a restore from backup, and are ignored: "
                  + list;
        };
    var remedy = anomaly == SuspiciousChange.REAPPEARED ? "delete them" : "recreate them";
    var error =
        new SourceLocation(kind.plural(), 0, 0, "")
            .error(
                problem,
                "%s, or confirm with 'kubectl annotate --overwrite fabrics --all %s=%s'"
                    .formatted(remedy, CONFIRM_ANNOTATION, confirmationCode()))
            .as(ManifestError.Category.UNCONFIRMED);
    var restriction =
        anomaly == SuspiciousChange.MASS_DELETION
            ? new RestrictionsFromInvalidManifest.NodeDeleted()
            : null;
    return names.stream()
        .map(name -> DeclaredManifestObject.key(kind.kindName(), name))
        .map(key -> new Rejection(key, error, restriction))
        .toList();
  }

  /** Returns whether no change is waiting for confirmation. */
  public boolean isFullyAccepted() {
    return confirmationCode().isEmpty();
  }

  /**
   * Returns the code that a user must enter to confirm the current suspicious changes, or an empty
   * string if there are none. The code is a hash of the affected objects. Frequently changing kinds
   * contribute only their kind and list version, so that the code stays stable long enough to be
   * entered.
   */
  private String confirmationCode() {
    var anomalies = new TreeSet<String>();
    kinds.forEach((kind, cache) ->
        index(kind)
            .forEach((name, object) -> {
              if (object.anomaly() != null) {
                anomalies.add(
                    kind.hasHighChurn()
                        ? kind + " " + cache.anomalyVersion()
                        : "%s %s %d".formatted(kind, name, object.version()));
              }
            }));
    return anomalies.isEmpty() ? "" : HexFormat.of().toHexDigits(anomalies.toString().hashCode());
  }

  private KubernetesObjectCache of(IntentObjectKind kind) {
    var cache = kinds.get(kind);
    if (cache == null) {
      throw new AssertionError(kind);
    }
    return cache;
  }
}
