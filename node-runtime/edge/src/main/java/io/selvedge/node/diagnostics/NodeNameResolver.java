// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.diagnostics;

import io.selvedge.explain.Explainer;
import io.selvedge.model.DidYouMean;
import io.selvedge.model.Subject;
import io.selvedge.node.diagnostics.DiagnosticsService.Problem;
import io.selvedge.node.status.StatusRegistry.Decided;
import java.util.Optional;
import java.util.function.Function;

/**
 * Finds the node that somebody means.
 *
 * @param absent why somebody whom the authority knows by a name is no node; empty for strangers
 */
record NodeNameResolver(Function<String, Optional<String>> absent) {
    private static final int NOT_FOUND = 404;

    /** A {@link Problem} says what became of it, or who else may be meant. */
    Subject node(Decided decided, String text) {
        var node = Explainer.find(decided.view(), text);
        if (node != null) {
            return node;
        }
        var names =
                decided.view().grants().values().stream()
                        .map(grant -> grant.payload().name())
                        .toList();
        var near = DidYouMean.near(text, names);
        var hint = near.isEmpty() ? "" : "; " + DidYouMean.question(near);
        throw new Problem(
                NOT_FOUND,
                DiagnosticsService.isCloud(decided, decided.plan().self())
                        ? absent.apply(text)
                                .orElse(
                                        "no node is called '%s'%s"
                                                .formatted(
                                                        text,
                                                        near.isEmpty()
                                                                ? ": see 'selvedge nodes'"
                                                                : hint))
                        : "this node knows no '%s': there is none, or the two share no Community; a cloud node knows all%s"
                                .formatted(text, hint));
    }
}
