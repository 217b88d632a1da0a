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
 * What is wanted by all that an API server has said so far. An object whose end, or return, or
 * older form is in doubt is refused, so that it stays as it last was, until a Fabric is annotated
 * with the number of these doubts. Owned by one thread.
 */
final class IntentCache {
    /** The annotation of a Fabric by which people confirm what looks like a mistake. */
    static final String CONFIRM = "selvedge.io/confirm-removal";

    private static final int NAMED = 5;

    private final Map<IntentKind, ObjectCache> kinds = new EnumMap<>(IntentKind.class);
    private final Set<IntentKind> complete = new HashSet<>();
    private final Set<IntentKind> denied = EnumSet.noneOf(IntentKind.class);
    private String confirmed = "";

    /**
     * @param asked the kinds that the server is asked for
     * @param before the objects that count, as an earlier life of this process left them
     * @param former the server's version then; 0 when nobody knows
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

    /** Up to which version all of a kind is known. */
    long version(IntentKind kind) {
        return of(kind).version();
    }

    void take(IntentKind kind, WatchUpdate news, Instant now) {
        // What comes and goes all day never ends together; but Calico may, which somebody can
        // confirm.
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

    /** When {@link #settle} has something to decide; {@link Instant#MAX} for never. */
    Instant due() {
        return Collections.min(kinds.values().stream().map(ObjectCache::due).toList());
    }

    /** Decides on what was deleted: many that go one after the other may be a mistake too. */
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

    /** All that is wanted; {@link Declared.Unreadable} until each kind was asked for. */
    Declared declared() {
        if (complete.size() < kinds.size()) {
            return new Declared.Unreadable("the API server has not told all yet");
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
                                "the right to list and watch %s is missing, so these stay as they were"
                                        .formatted(kind.fullName()),
                                "'kubectl apply -f deploy/chart/rbac' gives it"));
    }

    /** One error for all, as they have one cause and one way out. */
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
                            "%d of %d are gone at once, and stay as they were: %s"
                                    .formatted(names.size(), objects.size(), list);
                    case WENT_BACK ->
                            "the API server knows less than before, as after a restored backup: these stay as they were: "
                                    + list;
                    case CAME_BACK ->
                            "the API server has what it had not before, as after a restored backup: these do not count: "
                                    + list;
                };
        var remedy = doubt == Doubt.CAME_BACK ? "delete them" : "make them again";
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

    /** Whether all that the server says counts. */
    boolean isCertain() {
        return number().isEmpty();
    }

    /**
     * Tells these doubts from all others; empty without any. Objects that come and go count by
     * their kind, or it would change before anybody has typed it.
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
