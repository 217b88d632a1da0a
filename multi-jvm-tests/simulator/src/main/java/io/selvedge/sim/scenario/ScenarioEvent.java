// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scenario;

/** One thing that happens to a world, at a time in milliseconds. Nodes go by their numbers. */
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

    /** Datagrams from one node to another are lost from now on. */
    record Cut(long at, int from, int to, boolean bothWays) implements ScenarioEvent {}

    record Mend(long at, int from, int to, boolean bothWays) implements ScenarioEvent {}

    /** A node is cut from all that are not on its LAN; for the connector: the cloud is gone. */
    record Isolate(long at, int node) implements NodeEvent {}

    record Rejoin(long at, int node) implements NodeEvent {}

    /**
     * The process of a node ends some steps from now.
     *
     * @param reboot whether the machine goes with it, kernel and IKE daemons too
     */
    record Crash(long at, int node, int steps, boolean reboot) implements NodeEvent {}

    record Start(long at, int node) implements NodeEvent {}

    /** The wall clock of a node is set. */
    record ClockJumps(long at, int node, long millis) implements NodeEvent {}

    /** The wall clock of a node runs fast or slow, in parts per thousand. */
    record ClockDrifts(long at, int node, int perMille) implements NodeEvent {}

    record NatForgets(long at, int site) implements ScenarioEvent {}

    /** A node gets another underlay address. */
    record Moves(long at, int node) implements NodeEvent {}

    record Joins(long at, int community, int node) implements NodeEvent {}

    record Leaves(long at, int community, int node) implements NodeEvent {}

    /** The fabric gets another range for pods, or it is taken back. */
    record PodsOfAll(long at, boolean more) implements ScenarioEvent {}

    /** A node gets another range for its pods, or it is taken back. */
    record PodsOfNode(long at, int node, boolean more) implements NodeEvent {}

    /** A node starts its pod of a service, anew if it had one: with another address. */
    record PodStarts(long at, int node, int service) implements NodeEvent {}

    record PodEnds(long at, int node, int service) implements NodeEvent {}

    /** A node is wanted no more: its key is revoked. */
    record Removed(long at, int node) implements NodeEvent {}

    /** A driver does wrong, so many times. */
    record DriverFaults(long at, int node, Part part, Wrong wrong, int times)
            implements NodeEvent {}

    /** The machine takes so long to do what it is given. */
    record DriverHangs(long at, int node, long millis) implements NodeEvent {}

    record DiskFills(long at, int node, long bytesLeft) implements NodeEvent {}

    record DiskFrees(long at, int node) implements NodeEvent {}

    /** A machine goes off, and what was on its disk is gone. Its enrolment is at hand. */
    record LosesDisk(long at, int node) implements NodeEvent {}

    /** Bits of what a node has on its disk turn over. */
    record DiskRots(long at, int node, int bits) implements NodeEvent {}

    /** The authority's journal takes nothing in, so many times. */
    record JournalFails(long at, int times) implements ScenarioEvent {}

    /** An IKE daemon ends and is started again. */
    record DaemonRestarts(long at, int node, boolean direct) implements NodeEvent {}

    /** An IKE daemon gives each of its children a successor. */
    record Rekeys(long at, int node, boolean direct) implements NodeEvent {}

    /** A node with a valid key misuses it. */
    record Misuses(long at, int node, Misuse kind) implements NodeEvent {}

    /** The parts of a machine that can do wrong. */
    enum Part {
        IP,
        FILTER,
        CNI,
        PATHS,
        RELAY,
        DIRECT
    }

    /** How a driver does wrong. */
    enum Wrong {
        /** Does half and says so. */
        FAILS,
        /** Does half and says that it did all. */
        LIES,
        /** Does not answer when it is looked at. */
        IS_BLIND
    }

    /** What a valid key is misused for. */
    enum Misuse {
        /** Two endpoints of one version. */
        EQUIVOCATION,
        /** A grant for itself that names every community. */
        SELF_GRANT,
        /** A community that lists itself. */
        OWN_COMMUNITY,
        /** An endpoint of another node. */
        FOREIGN_ENDPOINT,
        /** An observation, without being a connector. */
        FALSE_OBSERVATION,
        /** A revocation of another node's key. */
        FALSE_REVOCATION,
        /** An endpoint with addresses of the overlay and of others. */
        LYING_ENDPOINT,
        /** Very many records. */
        FLOOD
    }
}
