// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.selvedge.intent.Declaration;
import io.selvedge.intent.Declaration.OfEndpoints;
import io.selvedge.intent.Declaration.OfService;
import io.selvedge.intent.Declared;
import io.selvedge.intent.Declared.Rejection;
import io.selvedge.intent.IntentKind;
import io.selvedge.intent.IntentResult;
import io.selvedge.intent.ManifestError;
import io.selvedge.model.Intent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What a cluster wants, and what of it does not count. Not its services: their pods come and go all
 * day, and nobody is told of them here.
 *
 * @param declarations what was read of its objects
 * @param rejections what could not be read of them
 * @param intent null while none can stand
 */
record ClusterIntent(
        Set<Declaration> declarations,
        Set<Rejection> rejections,
        List<ManifestError> errors,
        @Nullable Intent intent) {
    private static final Pattern NAMED = Pattern.compile("\\b(node|Community) (\\S+)");

    /** No fault of its object: that it does not carry says so. */
    private static final String NOT_JOINED = "has no registered keys yet";

    ClusterIntent {
        declarations = Set.copyOf(declarations);
        rejections = Set.copyOf(rejections);
        errors = List.copyOf(errors);
    }

    static ClusterIntent of(Declared.Whole declared, IntentResult reading) {
        var declarations =
                declared.declarations().stream()
                        .filter(each -> !(each instanceof OfService || each instanceof OfEndpoints))
                        .collect(Collectors.toUnmodifiableSet());
        var rejections = Set.copyOf(declared.rejections());
        return switch (reading) {
            case IntentResult.Loaded(var intent, var errors, _) ->
                    new ClusterIntent(
                            declarations,
                            rejections,
                            errors,
                            new Intent(intent.fabric(), intent.nodes(), intent.communities()));
            case IntentResult.Refused(var errors) ->
                    new ClusterIntent(declarations, rejections, errors, null);
            case IntentResult.Unreadable _ ->
                    new ClusterIntent(declarations, rejections, List.of(), null);
        };
    }

    /**
     * With what the authority's entities refuse of it, each at the object that its sentence names
     * first.
     */
    ClusterIntent refused(Collection<String> sentences) {
        var all = new ArrayList<>(errors);
        sentences.stream()
                .filter(sentence -> !sentence.contains(NOT_JOINED))
                .map(ClusterIntent::error)
                .forEach(all::add);
        return new ClusterIntent(declarations, rejections, all, intent);
    }

    private static ManifestError error(String sentence) {
        var named = NAMED.matcher(sentence);
        var place =
                !named.find()
                        ? "the authority"
                        : (named.group(1).equals("node") ? IntentKind.NODE : IntentKind.COMMUNITY)
                                        .plural()
                                + "/"
                                + named.group(2);
        var parts = sentence.split("; ", 2);
        return new ManifestError(
                place, 0, 0, "", parts[0], parts.length > 1 ? parts[1] : "see 'selvedge status'");
    }

    /** Whether it was made with what the object says now, and not with what it said before. */
    boolean heeds(ObservedObject object) {
        return declarations.containsAll(object.declared().declarations())
                && rejections.containsAll(object.declared().rejections());
    }
}
