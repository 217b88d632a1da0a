// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scenario;

/**
 * A fault or change that a scenario injects into the simulation at a virtual time in milliseconds. Nodes are identified by their numbers.
 */
public sealed interface ScenarioEvent {
    long at();

    /** Returns whether this event involves the node with this number. */
    default boolean concerns(int node) {
        return switch (this) {
            case NodeEvent event -> event.node() == node;
            case Cut cut -> cut.from() == node || cut.to() == node;
            case Mend restored -> restored.from() == node || restored.to() == node;
            case NatForgets _, PodsOfAll _, JournalFails _ -> false;
        };
    }

    /** An event that involves exactly one node. */
    sealed interface NodeEvent extends ScenarioEvent {
        int node();
    }

    /**
     * Cuts a link, so that datagrams from one node to another are lost from now on.
     */
    record Cut(long at, int from, int to, boolean bothWays) implements ScenarioEvent {}

/**
     * Restores a link that was cut.
     */
    record Mend(long at, int from, int to, boolean bothWays) implements ScenarioEvent {}

    /**
     * Cuts a node off from all nodes outside its LAN. Isolating the connector simulates a cloud outage.
     */
    record Isolate(long at, int node) implements NodeEvent {}

/**
     * Restores the links of an isolated node.
     */
    record Rejoin(long at, int node) implements NodeEvent {}

    /**
     * Crashes a node agent after a number of steps.
     * @param reboot whether the host goes down too, losing its kernel state and IKE daemons
     */
    record Crash(long at, int node, int steps, boolean reboot) implements NodeEvent {}

/**
     * Starts a node agent that is not running, and powers on its host if necessary.
     */
    record Start(long at, int node) implements NodeEvent {}

    /**
     * Steps the wall clock of a node by the given number of milliseconds.
     */
    record ClockJumps(long at, int node, long millis) implements NodeEvent {}

    /**
     * Makes the clocks of a node run fast or slow, by a rate in parts per thousand.
     */
    record ClockDrifts(long at, int node, int perMille) implements NodeEvent {}

/**
     * Clears all mappings of a site's NAT gateway.
     */
    record NatForgets(long at, int site) implements ScenarioEvent {}

    /**
     * Assigns a node a different underlay address.
     */
    record Moves(long at, int node) implements NodeEvent {}

/**
     * Adds a node to a Community.
     */
    record Joins(long at, int community, int node) implements NodeEvent {}

/**
     * Removes a node from a Community.
     */
    record Leaves(long at, int community, int node) implements NodeEvent {}

    /**
     * Adds a second pod CIDR to the fabric, or removes it again.
     */
    record PodsOfAll(long at, boolean more) implements ScenarioEvent {}

    /**
     * Adds a second pod CIDR to a node, or removes it again.
     */
    record PodsOfNode(long at, int node, boolean more) implements NodeEvent {}

    /**
     * Starts a node's pod of a service. If the pod already runs, it is restarted with a different address.
     */
    record PodStarts(long at, int node, int service) implements NodeEvent {}

/**
     * Stops a node's pod of a service.
     */
    record PodEnds(long at, int node, int service) implements NodeEvent {}

    /**
     * Removes a node from the desired state, which revokes its key.
     */
    record Removed(long at, int node) implements NodeEvent {}

    /**
     * Injects a fault into the next calls of one of a node's drivers.
     */
    record DriverFaults(long at, int node, Part part, Wrong wrong, int times)
            implements NodeEvent {}

    /**
     * Blocks reconciliation on a node for the given number of milliseconds, as if a driver hung.
     */
    record DriverHangs(long at, int node, long millis) implements NodeEvent {}

/**
     * Limits the free space on a node's disk to the given number of bytes.
     */
    record DiskFills(long at, int node, long bytesLeft) implements NodeEvent {}

/**
     * Removes the limit on the free space of a node's disk.
     */
    record DiskFrees(long at, int node) implements NodeEvent {}

    /**
     * Powers off a host and erases its disk. The node's enrollment remains available.
     */
    record LosesDisk(long at, int node) implements NodeEvent {}

    /**
     * Flips random bits in the record files of a stopped node.
     */
    record DiskRots(long at, int node, int bits) implements NodeEvent {}

    /**
     * Makes the next writes to the authority's journal fail.
     */
    record JournalFails(long at, int times) implements ScenarioEvent {}

    /**
     * Restarts one of a node's IKE daemons, which loses its state.
     */
    record DaemonRestarts(long at, int node, boolean direct) implements NodeEvent {}

    /**
     * Makes one of a node's IKE daemons rekey all its CHILD_SAs.
     */
    record Rekeys(long at, int node, boolean direct) implements NodeEvent {}

    /**
     * Makes a node with a valid key sign and send malicious records.
     */
    record Misuses(long at, int node, Misuse kind) implements NodeEvent {}

    /**
     * The drivers of a simulated host into which faults can be injected.
     */
    enum Part {
        IP,
        FILTER,
        CNI,
        PATHS,
        RELAY,
        DIRECT
    }

    /**
     * The kinds of fault that can be injected into a simulated driver.
     */
    enum Wrong {
        /**
         * The driver applies half of a change and reports the failure.
         */
        FAILS,
        /**
         * The driver applies half of a change but reports success.
         */
        LIES,
        /**
         * The driver fails when its state is queried.
         */
        IS_BLIND
    }

    /**
     * The kinds of malicious record that a hostile node can sign with its valid key.
     */
    enum Misuse {
        /**
         * The hostile node signs two different endpoint records with the same version.
         */
        EQUIVOCATION,
        /**
         * The hostile node signs a grant for itself that includes every Community.
         */
        SELF_GRANT,
        /**
         * The hostile node signs a Community record that lists all nodes, including itself.
         */
        OWN_COMMUNITY,
        /**
         * The hostile node signs an endpoint record for another node.
         */
        FOREIGN_ENDPOINT,
        /**
         * The hostile node signs an observed-endpoint record, which only connectors may do.
         */
        FALSE_OBSERVATION,
        /**
         * The hostile node signs a revocation of another node's key.
         */
        FALSE_REVOCATION,
        /**
         * The hostile node publishes an endpoint record that contains an overlay address.
         */
        LYING_ENDPOINT,
        /**
         * The hostile node sends a large number of records at once.
         */
        FLOOD
    }
}
