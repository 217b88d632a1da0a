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
 * What is believed of the objects of one kind. An object goes when the API server says so and may
 * be believed: one whose versions went back has forgotten what it knew, as after a restored backup,
 * and many that go at once may be a mistake. Owned by one thread.
 */
final class ObjectCache {
    /** Who restores a cluster with care has its versions begin far above all that were given. */
    private static final long LEAP = 500_000_000;

    /** When no more were deleted for so long, those that were are decided on together. */
    private static final Duration SETTLED = Duration.ofSeconds(1);

    /** Where there is always another, none waits for longer. */
    private static final Duration WAIT_MAX = Duration.ofSeconds(10);

    private final SortedMap<String, Known> objects = new TreeMap<>();
    private final long former;
    private final RemovalLimit limit;
    private final SortedSet<String> leaving = new TreeSet<>();
    private Instant leavingSince = Instant.MAX;
    private Instant due = Instant.MAX;
    private long version;
    private long doubtedAt;

    /** Why what the server says of an object does not count until somebody confirms it. */
    enum Doubt {
        /** Too many at once, or all that there were. */
        GONE_AT_ONCE,
        /** The server's versions are older than they were: it has forgotten. */
        WENT_BACK,
        /** It has forgotten, and has what was gone, or never heard of. */
        CAME_BACK
    }

    /**
     * An object.
     *
     * @param version that the server gave it last, or had itself when the object was missed; 0 when
     *     it has not spoken of it yet
     * @param declared what the server has; null for nothing
     * @param doubt null when that counts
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
     * @param before by name those that count, as an earlier life of this process left them
     * @param former the server's version then; 0 when nobody knows
     */
    ObjectCache(Map<String, Declaration> before, long former, RemovalLimit limit) {
        before.forEach((name, declaration) -> objects.put(name, Known.before(declaration)));
        this.former = former;
        this.limit = limit;
    }

    /** All of them, by name. */
    SortedMap<String, Known> objects() {
        return Collections.unmodifiableSortedMap(objects);
    }

    /** Up to which all is known; 0 before there was a complete list. */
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

    /** Goes on from a list that is no news. */
    void ignoreUpTo(long listed) {
        version = listed;
    }

    /** The version of the list that last put any in doubt. */
    long doubtedAt() {
        return doubtedAt;
    }

    /** When {@link #settle} has something to decide; {@link Instant#MAX} for never. */
    Instant due() {
        return leaving.isEmpty() ? Instant.MAX : due;
    }

    /** Decides on what was deleted, once it is clear how much that is. */
    void settle(Instant now) {
        if (!now.isBefore(due())) {
            remove(leaving, now);
            leaving.clear();
        }
    }

    /** Has all count that was in doubt. */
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

    /** Whether it never counted since: then its end needs nobody's word. */
    private boolean cameBack(String name) {
        var known = objects.get(name);
        return known != null && known.doubt() == Doubt.CAME_BACK;
    }

    private boolean isMissed(String name) {
        var known = objects.get(name);
        return known == null || known.isMissed();
    }

    /** Whether the server has forgotten what came after it: up to our version we know all. */
    private boolean isOlder(CachedObject object) {
        var before = objects.get(object.name());
        return before == null
                ? object.version() <= version
                : before.declared() != null && object.version() < before.version();
    }

    /** What is in doubt of an object when the server has forgotten. */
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

    /** What it says, wherever that was read. */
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
     * Only what says something else can be in doubt, or cease to be: kubelets touch Nodes often.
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
