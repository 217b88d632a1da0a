// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

import io.selvedge.intent.DeclaredObject;
import io.selvedge.intent.DeclaredObject.OfEndpoints;
import io.selvedge.intent.DeclaredObject.OfService;
import io.selvedge.intent.DeclaredObjects;
import io.selvedge.intent.DeclaredObjects.Rejection;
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
 * The desired state read from a Kubernetes cluster, together with the errors found in it. Services
 * and EndpointSlices are excluded, because they change constantly and no status is written for
 * them.
 *
 * @param declarations the objects that were parsed successfully
 * @param rejections the objects, or parts of objects, that failed to parse
 * @param intent the assembled intent; null while there is no valid intent
 */
record ClusterIntent(
        Set<DeclaredObject> declarations,
        Set<Rejection> rejections,
        List<ManifestError> errors,
        @Nullable Intent intent) {
    private static final Pattern OBJECT_REFERENCE = Pattern.compile("\\b(node|Community) (\\S+)");

    /**
     * The text that identifies the authority's message about a node that has not joined yet. Such
     * messages are left out of the Accepted condition, because the Node is valid and its Ready
     * condition already reports the problem.
     */
    private static final String NOT_JOINED = "has no registered keys yet";

    ClusterIntent {
        declarations = Set.copyOf(declarations);
        rejections = Set.copyOf(rejections);
        errors = List.copyOf(errors);
    }

    static ClusterIntent of(DeclaredObjects.Snapshot declared, IntentResult result) {
        var declarations =
                declared.declarations().stream()
                        .filter(each -> !(each instanceof OfService || each instanceof OfEndpoints))
                        .collect(Collectors.toUnmodifiableSet());
        var rejections = Set.copyOf(declared.rejections());
        return switch (result) {
            case IntentResult.Loaded(var intent, var errors, _) ->
                    new ClusterIntent(
                            declarations,
                            rejections,
                            errors,
                            new Intent(intent.fabric(), intent.nodes(), intent.communities()));
            case IntentResult.Rejected(var errors) ->
                    new ClusterIntent(declarations, rejections, errors, null);
            case IntentResult.Unreadable _ ->
                    new ClusterIntent(declarations, rejections, List.of(), null);
        };
    }

    /**
     * Returns a copy that includes the rejection messages of the authority's entities. Each message
     * is attributed to the first node or Community that it mentions.
     */
    ClusterIntent withRejections(Collection<String> messages) {
        var all = new ArrayList<>(errors);
        messages.stream()
                .filter(message -> !message.contains(NOT_JOINED))
                .map(ClusterIntent::error)
                .forEach(all::add);
        return new ClusterIntent(declarations, rejections, all, intent);
    }

    private static ManifestError error(String message) {
        var reference = OBJECT_REFERENCE.matcher(message);
        var location =
                !reference.find()
                        ? "the authority"
                        : (reference.group(1).equals("node")
                                                ? IntentKind.NODE
                                                : IntentKind.COMMUNITY)
                                        .plural()
                                + "/"
                                + reference.group(2);
        var parts = message.split("; ", 2);
        return new ManifestError(
                location,
                0,
                0,
                "",
                parts[0],
                parts.length > 1 ? parts[1] : "run 'selvedge status' for details");
    }

    /**
     * Returns whether this intent was built from the current content of the object and not from an
     * earlier version.
     */
    boolean reflects(ObservedKubeObject object) {
        return declarations.containsAll(object.declared().declarations())
                && rejections.containsAll(object.declared().rejections());
    }
}
