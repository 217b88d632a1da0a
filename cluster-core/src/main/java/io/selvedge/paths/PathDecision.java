// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Subject;
import io.selvedge.plan.IpResource;
import io.selvedge.plan.Planned;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * What to do about the paths now: first make the routes so, then act.
 *
 * @param routes all path routes that should stand, by key
 * @param left why each path that carried does so no more, by peer
 * @param knocks where to ask whether a daemon is there
 * @param silent the fabric addresses of peers whose tunnels answer nothing
 * @param asked the fabric addresses of peers whose direct tunnels are probed while all is well
 * @param unanswered those from which, since the last look, nothing came back for what was sent
 * @param doubtful whether initiations fail again and again, so that what the machine holds is worth
 *     a look
 * @param watched the fabric addresses of connectors that are compared with each other
 * @param said what the node has to say of itself, where it knows
 * @param blocked the connectors to reach by TCP
 * @param pastWorkers those to reach at their main IKE daemon
 * @param settled whether nothing waits for time to pass
 */
public record PathDecision(
        SortedMap<String, Planned<IpResource>> routes,
        SortedMap<String, String> left,
        List<PathAction> actions,
        SortedSet<IkeProbe> knocks,
        SortedSet<IpAddress> silent,
        SortedSet<IpAddress> asked,
        SortedSet<IpAddress> unanswered,
        boolean doubtful,
        SortedSet<IpAddress> watched,
        NatTraversalActions errands,
        List<Payload> said,
        Set<Subject> blocked,
        Set<Subject> pastWorkers,
        boolean settled) {
    public PathDecision {
        knocks = Collections.unmodifiableSortedSet(new TreeSet<>(knocks));
        silent = Collections.unmodifiableSortedSet(new TreeSet<>(silent));
        asked = Collections.unmodifiableSortedSet(new TreeSet<>(asked));
        unanswered = Collections.unmodifiableSortedSet(new TreeSet<>(unanswered));
        actions = List.copyOf(actions);
        watched = Collections.unmodifiableSortedSet(new TreeSet<>(watched));
        said = List.copyOf(said);
        blocked = Set.copyOf(blocked);
        pastWorkers = Set.copyOf(pastWorkers);
    }
}
