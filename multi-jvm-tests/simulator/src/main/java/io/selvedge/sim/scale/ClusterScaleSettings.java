// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

/**
 * The parameters of a scale simulation of a cluster set.
 *
 * @param nodes the number of nodes in each cluster, including its connector
 * @param complete the number of clusters whose edges are simulated, starting with the host. The
 *     other clusters have the records of all their nodes, but run only their connector.
 * @param loss the fraction of datagrams that are lost
 */
public record ClusterScaleSettings(int clusters, int nodes, int complete, double loss, long seed) {
    /** The limit on clusters and on nodes, so that each has its own /16 or /24 in 10.0.0.0/8. */
    private static final int MAX_COUNT = 250;

    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if a value is out of range; the message names the option
     */
    public ClusterScaleSettings {
        requireBetween("--clusters", clusters, 2, MAX_COUNT);
        requireBetween("--nodes", nodes, 2, MAX_COUNT);
        requireBetween("--complete", complete, 0, clusters);
        if (!(loss >= 0 && loss <= 0.9)) {
            throw new IllegalArgumentException("--loss %s: must be from 0 to 0.9".formatted(loss));
        }
    }

    /** Returns the number of nodes that run in a cluster. */
    int runningIn(int cluster) {
        return cluster < complete ? nodes : 1;
    }

    private static void requireBetween(String option, int value, int min, int max) {
        if (value < min || value > max) {
            throw new IllegalArgumentException(
                    "%s %d: must be from %d to %d".formatted(option, value, min, max));
        }
    }
}
