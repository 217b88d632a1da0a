// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import io.selvedge.explain.Explanation.Link;
import io.selvedge.explain.Explanation.Reached;
import io.selvedge.explain.Explanation.State;
import io.selvedge.model.CloudAccess;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Subject;
import io.selvedge.replication.trust.View;
import io.selvedge.replication.trust.View.Believed;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;

/** Two nodes whose pods may not talk, and what would let them. */
public final class IsolatedPair {
    private IsolatedPair() {}

    /** What a cloud node says of two nodes; empty when their pods may talk. */
    public static Optional<Reached> of(View view, Subject one, Subject other) {
        var here = grant(view, one).payload();
        var there = grant(view, other).payload();
        return here.isClosedTo(there)
                        || (here.isEdge()
                                && there.isEdge()
                                && Collections.disjoint(here.communities(), there.communities()))
                ? Optional.of(seen(view, one, other))
                : Optional.empty();
    }

    /** The link that is broken for whom no rule lets talk. */
    static Reached seen(View view, Subject one, Subject other) {
        var here = grant(view, one);
        var there = grant(view, other);
        if (here.payload().isClosedTo(there.payload())) {
            var edge = here.payload().isEdge() ? here : there;
            return new Reached(
                    Link.COMMUNITY,
                    State.BROKEN,
                    edge.payload().name() + " is closed to the cloud's pods",
                    List.of(edge.record()),
                    "remove the label %s of that Node".formatted(CloudAccess.LABEL));
        }
        var listed = new TreeSet<String>();
        view.communities()
                .forEach((name, community) -> {
                    if (community.payload().members().containsAll(List.of(one, other))) {
                        listed.add(name);
                    }
                });
        var are =
                "%s is in %s, %s in %s"
                        .formatted(
                                here.payload().name(),
                                communities(here),
                                there.payload().name(),
                                communities(there));
        return new Reached(
                Link.COMMUNITY,
                State.BROKEN,
                listed.isEmpty()
                        ? are + ": their pods may not talk"
                        : "%s lists both, and their grants do not say so yet: %s"
                                .formatted(listed, are),
                List.of(here.record(), there.record()),
                listed.isEmpty()
                        ? fix(one.cluster(), here.payload(), there.payload())
                        : "see that the authority runs and that this node hears a cloud node");
    }

    private static String fix(String cluster, NodeGrant here, NodeGrant there) {
        boolean alone = here.communities().isEmpty();
        var with = alone ? there : here;
        var joins = alone ? here : there;
        return with.communities().isEmpty()
                ? "make both members of one Community: write one of %s.%s and %1$s.%s, and 'selvedge apply' it, or 'kubectl apply' where Kubernetes has the manifests"
                        .formatted(cluster, here.name(), there.name())
                : "make both members of one Community: 'selvedge get community %1$s -o yaml > new.yaml', add %2$s.%3$s there, 'selvedge apply -f new.yaml'; where Kubernetes has it, 'kubectl edit community %1$s'"
                        .formatted(with.communities().first(), cluster, joins.name());
    }

    private static Believed<NodeGrant> grant(View view, Subject node) {
        return Objects.requireNonNull(view.grant(node));
    }

    private static String communities(Believed<NodeGrant> grant) {
        var names = grant.payload().communities();
        return names.isEmpty() ? "no Community" : String.join(", ", names);
    }
}
