// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.model.RemoteClusterRoutes;
import io.selvedge.plan.KernelIpResource;
import io.selvedge.plan.PlannedHostResource;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/**
 * The result of one {@code RemoteClusterPathSelector} step. The caller applies the routes first,
 * and then starts the probes and performs the actions.
 *
 * @param routes all routes to remote clusters that should be installed, by key
 * @param probes the control addresses to probe, for each kind of probe
 * @param reachable the control addresses of the remote connectors whose tunnels are healthy
 * @param report the record that this connector should publish; null if it publishes none
 * @param paths the path to each remote cluster, by name
 */
public record RemoteClusterPathSelection(
    SortedMap<String, PlannedHostResource<KernelIpResource>> routes,
    List<IkeDaemonAction> actions,
    Map<RemoteClusterProbeKind, SortedSet<IpAddress>> probes,
    SortedSet<IpAddress> reachable,
    @Nullable RemoteClusterRoutes report,
    SortedMap<String, RemoteClusterPath> paths) {}
