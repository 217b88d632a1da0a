// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import io.selvedge.intent.Declaration;
import io.selvedge.intent.Declared;
import io.selvedge.intent.Declared.Rejection;
import io.selvedge.intent.IntentKind;
import io.selvedge.intent.SourceLocation;
import io.selvedge.intent.kubernetes.ObjectCache.Doubt;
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
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Builds the desired state from all updates that the Kubernetes API server has sent so far.
 * <p>A suspicious deletion, reappearance or rollback of an object is rejected, so the object retains its last good state. The change takes effect once a user annotates a Fabric with the confirmation code of the pending changes. Not thread-safe.
 */
final class IntentCache {
    /**
     * The Fabric annotation with which users confirm changes that look like a mistake.
     */
    static final String CONFIRM = "selvedge.io/confirm-removal";

    private static final int NAMED = 5;

    private final Map<IntentKind, ObjectCache> kinds = new EnumMap<>(IntentKind.class);
    private final Set<IntentKind> complete = new HashSet<>();
    private final Set<IntentKind> denied = EnumSet.noneOf(IntentKind.class);
    private String confirmed = "";

    /**
     * Creates the cache.
     * @param asked the kinds that are listed and watched
     * @param before the accepted objects, as stored by the previous run of this process
     * @param previousVersion the API server's resource version at that time; 0 if unknown
     */
    IntentCache(
            Set<IntentKind> asked,
            Collection<Declaration> before,
            long former,
            Supplier<RemovalLimit> limit) {
        for (var kind : asked) {
            var begin = kind.title() + " ";
            var objects = new HashMap<String, Declaration>();
            before.stream()
                    .filter(each -> each.title().startsWith(begin))
                    .forEach(each -> objects.put(each.title().substring(begin.length()), each));
            kinds.put(
                    kind,
                    new ObjectCache(
                            objects,
                            former,
                            kind.comesAndGoes() ? RemovalLimit.none() : limit.get()));
        }
    }

    /**
     * Returns the resource version up to which all objects of a kind are known.
     */
    long version(IntentKind kind) {
        return of(kind).version();
    }

    void take(IntentKind kind, WatchUpdate news, Instant now) {
        // Objects of a high-churn kind never all disappear at once, so ignore an empty list.
        // IPAMBlocks do when Calico is removed, which a user can confirm.
        if (kind.comesAndGoes()
                && kind != IntentKind.BLOCK
                && news instanceof WatchUpdate.Complete(var version, var all)
                && all.isEmpty()) {
            of(kind).ignoreUpTo(version);
        } else {
            of(kind).take(news, now);
        }
        switch (news) {
            case WatchUpdate.Denied _ -> {
                complete.add(kind);
                denied.add(kind);
            }
            case WatchUpdate.Complete(_, var objects) -> {
                complete.add(kind);
                denied.remove(kind);
                objects.forEach(this::hear);
            }
            case WatchUpdate.Changed(var object) -> hear(object);
            case WatchUpdate.Deleted _, WatchUpdate.AsOf _ -> {}
        }
        heed();
    }

    /**
     * Returns the time at which {@link #settle} must next be called, or {@link Instant#MAX} if no deletions are pending.
     */
    Instant due() {
        return Collections.min(kinds.values().stream().map(ObjectCache::due).toList());
    }

    /**
     * Evaluates the pending deletions as a batch, because many deletions in quick succession may also be a mistake.
     */
    void settle(Instant now) {
        kinds.values().forEach(known -> known.settle(now));
        heed();
    }

    private void heed() {
        if (!confirmed.isEmpty() && confirmed.equals(number())) {
            kinds.values().forEach(ObjectCache::confirm);
        }
    }

    private void hear(CachedObject object) {
        if (!object.confirmed().isEmpty()) {
            confirmed = object.confirmed();
        }
    }

    /**
     * Returns the declarations and rejections of all objects, or {@link Declared.Unreadable} until every kind has been listed.
     */
    Declared declared() {
        if (complete.size() < kinds.size()) {
            return new Declared.Unreadable("not all resource kinds have been listed from the API server yet");
        }
        var declarations = new ArrayList<Declaration>();
        var rejections = new ArrayList<Rejection>();
        kinds.forEach((kind, known) -> {
            for (var object : known.objects().values()) {
                if (object.doubt() == null && object.declared() != null) {
                    declarations.addAll(object.declared().declarations());
                    rejections.addAll(object.declared().rejections());
                }
            }
            for (var doubt : Doubt.values()) {
                rejections.addAll(doubted(kind, doubt));
            }
        });
        denied.forEach(kind -> rejections.add(denied(kind)));
        return new Declared.Whole(declarations, rejections);
    }

    private static Rejection denied(IntentKind kind) {
        return new Rejection(
                Declaration.key(kind.title(), ""),
                new SourceLocation(kind.plural(), 0, 0, "")
                        .error(
                                ("no permission to list and watch %s, so their last" + " known state remains in effect")
                                        .formatted(kind.fullName()),
                                "run 'kubectl apply -f deploy/chart/rbac' to grant" + " the permission"));
    }

    /**
     * Rejects all objects of a kind that have the given anomaly. They share one error, because the cause and the fix are the same.
     */
    private List<Rejection> doubted(IntentKind kind, Doubt doubt) {
        var objects = of(kind).objects();
        var names =
                objects.entrySet().stream()
                        .filter(each -> each.getValue().doubt() == doubt)
                        .map(Map.Entry::getKey)
                        .toList();
        if (names.isEmpty()) {
            return List.of();
        }
        var some = String.join(", ", names.subList(0, Math.min(NAMED, names.size())));
        var list =
                names.size() <= NAMED
                        ? some
                        : some + " and %d more".formatted(names.size() - NAMED);
        var problem =
                switch (doubt) {
                    case GONE_AT_ONCE ->
                            ("%d of %d objects were deleted at once, so their last" + " known state remains in effect: %s")
                                    .formatted(names.size(), objects.size(), list);
                    case WENT_BACK ->
                            "the API server has lost changes, as after a restore" + " from backup, so the last known state of these objects" + " remains in effect: " + list;
                    case CAME_BACK ->
                            "unexpected objects appeared on the API server, as" + " after a restore from backup, and are ignored: " + list;
                };
        var remedy = doubt == Doubt.CAME_BACK ? "delete them" : "recreate them";
        var error =
                new SourceLocation(kind.plural(), 0, 0, "")
                        .error(
                                problem,
                                "%s, or confirm with 'kubectl annotate --overwrite fabrics --all %s=%s'"
                                        .formatted(remedy, CONFIRM, number()));
        return names.stream()
                .map(name -> new Rejection(Declaration.key(kind.title(), name), error))
                .toList();
    }

    /**
     * Returns whether no change is waiting for confirmation.
     */
    boolean isCertain() {
        return number().isEmpty();
    }

    /**
     * Returns the confirmation code that identifies the current set of suspicious changes, or an empty string if there are none. High-churn objects contribute only their kind and list version, because the code would otherwise change before a user could enter it.
     */
    private String number() {
        var doubts = new TreeSet<String>();
        kinds.forEach((kind, known) ->
                known.objects()
                        .forEach((name, object) -> {
                            if (object.doubt() != null) {
                                doubts.add(
                                        kind.comesAndGoes()
                                                ? kind + " " + known.doubtedAt()
                                                : "%s %s %d"
                                                        .formatted(kind, name, object.version()));
                            }
                        }));
        return doubts.isEmpty() ? "" : HexFormat.of().toHexDigits(doubts.toString().hashCode());
    }

    private ObjectCache of(IntentKind kind) {
        var known = kinds.get(kind);
        if (known == null) {
            throw new AssertionError(kind);
        }
        return known;
    }
}
