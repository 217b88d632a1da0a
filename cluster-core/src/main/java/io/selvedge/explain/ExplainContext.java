// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.Plan;
import io.selvedge.replication.trust.View;
import java.util.SortedMap;

/**
 * What a node believes, means to do, and sees.
 *
 * @param paths by the peer's name
 * @param health by the peer's name
 * @param faults what is wrong on the node, by part
 * @param millis now, by the clock of paths and health
 */
public record ExplainContext(
        View view,
        Plan plan,
        SortedMap<String, PeerPath> paths,
        SortedMap<String, PeerHealth> health,
        SortedMap<String, String> faults,
        long millis) {}
