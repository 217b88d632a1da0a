// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import io.selvedge.paths.PeerHealth;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.NodeNetworkPlan;
import io.selvedge.replication.trust.TrustedFabricView;
import java.util.SortedMap;

/**
 * A snapshot of one node's trusted records, desired state and probe results, from which {@link
 * ConnectivityExplainer} diagnoses connectivity.
 *
 * @param paths the current path to each peer, by peer name
 * @param health the probe results of each peer, by peer name
 * @param faults the current local faults, by component name
 * @param millis the current time in milliseconds, on the clock that the timestamps in {@code paths}
 *     and {@code health} use
 */
public record ConnectivityExplainerInputs(
    TrustedFabricView view,
    NodeNetworkPlan plan,
    SortedMap<String, PeerPath> paths,
    SortedMap<String, PeerHealth> health,
    SortedMap<String, String> faults,
    long millis) {}
