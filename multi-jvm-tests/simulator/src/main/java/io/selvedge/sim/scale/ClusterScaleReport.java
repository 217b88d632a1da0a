// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/**
 * The results of a scale simulation of a cluster set.
 *
 * @param running the number of nodes that were simulated
 * @param firstSyncSeconds the virtual time until all nodes had the first exports of all clusters
 * @param incomplete the number of changes that did not reach every node
 * @param delay the time from a change until the last node of the other clusters had imported it
 * @param connectorDatagrams the datagrams per second that the busiest connector received during the
 *     changes
 */
public record ClusterScaleReport(
        ClusterScaleSettings settings,
        int running,
        double firstSyncSeconds,
        int changes,
        int incomplete,
        Quantiles delay,
        long connectorDatagrams,
        long wallSeconds) {

    /** Returns the results as text. */
    public String table() {
        return String.format(
                Locale.ROOT,
                """
                %d clusters of %d nodes in one Community, %.1f%% loss, seed %d
                simulated: %d of %d nodes (all connectors, and the edges of %d clusters)
                first synchronization  %.1f s
                endpoint change        %.2f s median, %.2f s p99, %.2f s max, until the last node has imported it
                incomplete changes     %d of %d
                busiest connector      receives %d datagrams per second during the changes
                run time               %d s
                """,
                settings.clusters(),
                settings.nodes(),
                100 * settings.loss(),
                settings.seed(),
                running,
                settings.clusters() * settings.nodes(),
                settings.complete(),
                firstSyncSeconds,
                delay.p50Seconds(),
                delay.p99Seconds(),
                delay.maxSeconds(),
                incomplete,
                changes,
                connectorDatagrams,
                wallSeconds);
    }

    /**
     * Returns the results as the JSON document that {@code cluster-scale.schema.json} describes.
     */
    public Map<String, Object> document() {
        var document = new LinkedHashMap<String, Object>();
        document.put("clusters", settings.clusters());
        document.put("nodesPerCluster", settings.nodes());
        document.put("completeClusters", settings.complete());
        document.put("simulatedNodes", running);
        document.put("loss", settings.loss());
        document.put("seed", settings.seed());
        document.put("firstSyncSeconds", firstSyncSeconds);
        document.put("changes", changes);
        document.put("incomplete", incomplete);
        document.putAll(delay.map());
        document.put("connectorDatagramsPerSecond", connectorDatagrams);
        document.put("wallSeconds", wallSeconds);
        return document;
    }
}
