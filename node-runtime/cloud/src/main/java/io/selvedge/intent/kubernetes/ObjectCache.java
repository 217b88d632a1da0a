// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import io.selvedge.intent.Declaration;
import io.selvedge.intent.Declared;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Caches the Kubernetes objects of one kind and detects suspicious changes to them.
 * <p>A deletion is accepted unless the API server's resource versions went backwards, as after a restore from backup, or so many objects are deleted at once that it may be a mistake. Not thread-safe.
 */
final class ObjectCache {
    /**
     * A forward jump of the resource version beyond this value also indicates a restore, because a careful restore bumps the versions far above all earlier ones.
     */
    private static final long LEAP = 500_000_000;

    /**
     * Pending deletions are evaluated as a batch once no further deletion has arrived for this long.
     */
    private static final Duration SETTLED = Duration.ofSeconds(1);

    /**
     * The maximum time that a deletion remains pending while further deletions continue to arrive.
     */
    private static final Duration WAIT_MAX = Duration.ofSeconds(10);

    private final SortedMap<String, Known> objects = new TreeMap<>();
    private final long former;
    private final RemovalLimit limit;
    private final SortedSet<String> leaving = new TreeSet<>();
    private Instant leavingSince = Instant.MAX;
    private Instant due = Instant.MAX;
    private long version;
    private long doubtedAt;

    /**
     * The reason why a change to an object is not accepted until a user confirms it.
     */
    enum Doubt {
        /**
         * Too many objects, or all objects of the kind, were deleted at once.
         */
        GONE_AT_ONCE,
        /**
         * The API server's resource versions went backwards, so it has lost changes.
         */
        WENT_BACK,
        /**
         * After losing changes, the API server has an object that was deleted or was never seen before.
         */
        CAME_BACK
    }

    /**
     * The cached state of one object.
     * @param version the object's last resource version, or the server's version when the object went missing; 0 if the server has not reported the object yet
     * @param declared the object's content on the server; null if the server does not have the object
     * @param anomaly the reason why this state needs confirmation; null if it is accepted
     */
    record Known(long version, Declared.@Nullable Whole declared, @Nullable Doubt doubt) {
        private static Known before(Declaration declaration) {
            return new Known(0, new Declared.Whole(List.of(declaration), List.of()), null);
        }

        private boolean isMissed() {
            return doubt != null && declared == null;
        }
    }

    /**
     * Creates the cache.
     * @param before the accepted objects by name, as stored by the previous run of this process
     * @param previousVersion the API server's resource version at that time; 0 if unknown
     */
    ObjectCache(Map<String, Declaration> before, long former, RemovalLimit limit) {
        before.forEach((name, declaration) -> objects.put(name, Known.before(declaration)));
        this.former = former;
        this.limit = limit;
    }

    /**
     * Returns all cached objects, by name.
     */
    SortedMap<String, Known> objects() {
        return Collections.unmodifiableSortedMap(objects);
    }

    /**
     * Returns the resource version up to which all changes are known, or 0 before the first complete list.
     */
    long version() {
        return version;
    }

    void take(WatchUpdate news, Instant now) {
        switch (news) {
            case WatchUpdate.Complete all -> takeAll(all, now);
            case WatchUpdate.Changed(var object) -> {
                if (!isOlder(object)) {
                    leaving.remove(object.name());
                    put(object, null);
                }
                advance(object.version());
            }
            case WatchUpdate.Deleted(var name, var at) -> {
                var before = objects.get(name);
                if (before != null && before.declared() != null && at >= before.version()) {
                    leave(name, now);
                }
                advance(at);
            }
            case WatchUpdate.AsOf(var at) -> advance(at);
            case WatchUpdate.Denied _ -> {}
        }
    }

    /**
     * Continues from the resource version of a list while ignoring the list's content.
     */
    void ignoreUpTo(long listed) {
        version = listed;
    }

    /**
     * Returns the resource version at which an anomaly was last detected.
     */
    long doubtedAt() {
        return doubtedAt;
    }

    /**
     * Returns the time at which {@link #settle} must next be called, or {@link Instant#MAX} if no deletions are pending.
     */
    Instant due() {
        return leaving.isEmpty() ? Instant.MAX : due;
    }

    /**
     * Accepts or rejects the pending deletions once their batch is complete.
     */
    void settle(Instant now) {
        if (!now.isBefore(due())) {
            remove(leaving, now);
            leaving.clear();
        }
    }

    /**
     * Accepts all changes that were waiting for confirmation.
     */
    void confirm() {
        objects.values().removeIf(Known::isMissed);
        objects.replaceAll((_, known) -> new Known(known.version(), known.declared(), null));
    }

    private void advance(long to) {
        version = Math.max(version, to);
    }

    private void takeAll(WatchUpdate.Complete all, Instant now) {
        long last = version == 0 ? former : version;
        boolean wentBack =
                all.version() < last
                        || (last > 0 && all.version() - last > LEAP)
                        || all.objects().stream().anyMatch(this::isOlder);
        var gone = new TreeSet<>(objects.keySet());
        for (var object : all.objects()) {
            gone.remove(object.name());
            put(object, wentBack ? doubtOf(object) : null);
        }
        version = all.version();
        leaving.clear();
        objects.keySet().removeIf(name -> gone.contains(name) && cameBack(name));
        gone.removeIf(this::isMissed);
        if (wentBack) {
            doubt(gone, Doubt.WENT_BACK);
        } else if (all.objects().isEmpty()) {
            doubt(gone, Doubt.GONE_AT_ONCE);
        } else if (!gone.isEmpty()) {
            remove(gone, now);
        }
    }

    /**
     * Returns whether the object reappeared and has not been accepted since. Deleting such an object needs no confirmation.
     */
    private boolean cameBack(String name) {
        var known = objects.get(name);
        return known != null && known.doubt() == Doubt.CAME_BACK;
    }

    private boolean isMissed(String name) {
        var known = objects.get(name);
        return known == null || known.isMissed();
    }

    /**
     * Returns whether the object is older than the cached state, which means that the server has lost changes. An unknown object is older if its version is one up to which all changes are known.
     */
    private boolean isOlder(CachedObject object) {
        var before = objects.get(object.name());
        return before == null
                ? object.version() <= version
                : before.declared() != null && object.version() < before.version();
    }

    /**
     * Returns the anomaly of an object listed by a server that has lost changes, or null if the object is unaffected.
     */
    private @Nullable Doubt doubtOf(CachedObject object) {
        var before = objects.get(object.name());
        if (before == null) {
            return Doubt.CAME_BACK;
        }
        boolean isOther =
                before.version() == 0
                        && !contents(object.declared()).equals(contents(before.declared()));
        return isOther || isOlder(object) ? Doubt.WENT_BACK : null;
    }

    /**
     * Returns the content of the declarations without their source locations.
     */
    private static List<Object> contents(Declared.@Nullable Whole declared) {
        return declared == null
                ? List.of()
                : declared.declarations().stream().map(Declaration::content).toList();
    }

    private void leave(String name, Instant now) {
        if (cameBack(name) || limit.letsAll()) {
            objects.remove(name);
            return;
        }
        if (leaving.isEmpty()) {
            leavingSince = now;
        }
        leaving.add(name);
        var last = leavingSince.plus(WAIT_MAX);
        due = now.plus(SETTLED).isBefore(last) ? now.plus(SETTLED) : last;
    }

    /**
     * Stores an object. Only a change of content sets or clears an anomaly, because kubelets update their Nodes frequently without changing anything relevant.
     */
    private void put(CachedObject object, @Nullable Doubt doubt) {
        var before = objects.get(object.name());
        if (before == null || !object.declared().equals(before.declared())) {
            objects.put(object.name(), new Known(object.version(), object.declared(), doubt));
        } else if (before.doubt() == null) {
            objects.put(object.name(), new Known(object.version(), object.declared(), null));
        }
    }

    private void remove(Collection<String> gone, Instant now) {
        int present = (int) objects.values().stream().filter(each -> each.doubt() == null).count();
        if (limit.lets(gone.size(), present, now)) {
            objects.keySet().removeAll(gone);
        } else {
            doubt(gone, Doubt.GONE_AT_ONCE);
        }
    }

    private void doubt(Collection<String> gone, Doubt doubt) {
        if (doubt == Doubt.WENT_BACK || !gone.isEmpty()) {
            doubtedAt = version;
        }
        gone.forEach(name -> objects.put(name, new Known(version, null, doubt)));
    }
}
