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
 * Finds the node that a user refers to by name, fabric address or pod address.
 * @param absent returns the reason why a name that the authority knows is not currently a node, or empty for unknown names
 */
record NodeNameResolver(Function<String, Optional<String>> absent) {
    private static final int NOT_FOUND = 404;

    /**
     * Returns the node that the text refers to.
     * @throws Problem if there is no such node; the message explains what happened to the node, or suggests similar names
     */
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
                                        "node '%s' not found%s"
                                                .formatted(
                                                        text,
                                                        near.isEmpty()
                                                                ? ": run 'selvedge nodes' to list the nodes"
                                                                : hint))
                        : ("node '%s' not found: it does not exist, or it shares no" + " Community with this node; run the command on a cloud" + " node, which knows all nodes%s")
                                .formatted(text, hint));
    }
}
