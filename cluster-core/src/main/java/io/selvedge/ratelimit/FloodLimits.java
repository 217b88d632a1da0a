// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.ratelimit;

/**
 * The values of the limits that protect a node from floods. Each {@link Rate} reads as tokens, per
 * seconds, burst. A cloud node here is a connector or a node with the authority; cloud agents are
 * limited like edges unless a limit states otherwise. The limits for each writer of records are in
 * {@link Quota}. A test compares all values with {@code docs/reference/limits.md}.
 */
public final class FloodLimits {
    // Traffic that a node sends. Honest nodes stay below the limits for receiving.

    /** The gossip datagrams that an edge or a cloud agent sends to one cloud node. */
    public static final Rate GOSSIP_SEND = new Rate(16, 1, 2_048);

    /** The report batches that a node sends: twice the default send window per second. */
    public static final Rate REPORT_SEND = new Rate(32, 1, 2_048);

    /**
     * The peak rate of gossip datagrams, and of report batches, to one cloud node. Connectors may
     * gossip at this rate indefinitely, which costs the receiver 5% of a CPU. The burst has one
     * datagram for each member of a large Community.
     */
    public static final Rate PEAK_SEND = new Rate(32, 1, 128);

    /** The peak rate of report batches from a node with the authority; below the nftables limit. */
    public static final Rate AUTHORITY_PEAK_SEND = new Rate(128, 1, 128);

    /** The journal cost that an edge or a cloud agent allows itself, in reports. */
    public static final Rate JOURNAL_SEND = new Rate(12, 1, 64);

    /** The Service records from cloud nodes that an edge pushes on to its neighbours. */
    public static final Rate SERVICE_PUSH = new Rate(8, 1, 32);

    // Gossip that a node receives.

    /**
     * The gossip datagrams per node that a cloud node verifies: {@link #PEAK_SEND} plus one eighth
     * for summaries, with one more second of burst.
     */
    public static final Rate GOSSIP_RECEIVE = new Rate(36, 1, 164);

    /**
     * The items that a node examines to answer one neighbour. The rate costs a connector a few
     * percent of a CPU, and is more than two connectors need to synchronize 10,000 nodes.
     */
    public static final Rate GOSSIP_EFFORT = new Rate(50_000, 1, 50_000);

    /** The records with an invalid signature per neighbour. An honest neighbour sends none. */
    public static final Rate FORGED_RECORDS = new Rate(1, 1, 16);

    /**
     * The obsolete records per neighbour that are verified. A neighbour that was offline sends some
     * until it learns that they are obsolete.
     */
    public static final Rate OBSOLETE_RECORDS = new Rate(16, 1, 256);

    /**
     * The bytes of gossip responses per neighbour, in addition to an allowance that depends on the
     * size of the neighbour's records.
     */
    public static final Rate RESPONSE_BYTES = new Rate(12 << 10, 1, 64 << 10);

    /** The total size of the stored records of all unknown writers. */
    public static final int MAX_UNKNOWN_WRITER_BYTES = 1 << 20;

    // Reports that a node receives.

    /**
     * The report messages per node that are verified: twice as many as {@link #JOURNAL_SEND}
     * allows, because some messages are retransmitted.
     */
    public static final Rate REPORT_MESSAGES = new Rate(6, 1, 32);

    /** The bytes of reports per edge. Each message is a journal commit, and edges are many. */
    public static final Rate EDGE_REPORT_BYTES = new Rate(4 << 10, 1, 2 << 20);

    /**
     * The bytes of reports per node that is not an edge. A connector reports on all its tunnels.
     */
    public static final Rate CLOUD_REPORT_BYTES = new Rate(32 << 10, 1, 4 << 20);

    /**
     * The journal cost that a gateway accepts per node, in reports. The limit is above {@link
     * #JOURNAL_SEND}, because batches can arrive late or twice.
     */
    public static final Rate JOURNAL_RECEIVE = new Rate(16, 1, 128);

    // Flood detection on cloud nodes, in datagrams per sender.

    /**
     * The peak rate of gossip, and of reports. The burst is that of {@link #PEAK_SEND} plus three
     * seconds of datagrams that were delayed in transit and arrive together.
     */
    public static final Rate FLOOD_PEAK = new Rate(36, 1, 236);

    /** The sustained gossip of an edge or a cloud agent: 50% above {@link #GOSSIP_SEND}. */
    public static final Rate FLOOD_GOSSIP = new Rate(24, 1, 2_560);

    /** The sustained reports of an edge or a cloud agent: 25% above {@link #REPORT_SEND}. */
    public static final Rate FLOOD_REPORTS = new Rate(40, 1, 2_560);

    /**
     * The gossip, and the reports, of a connector. A connector's tunnel serves many nodes, so the
     * limit is above what any release has sent.
     */
    public static final Rate FLOOD_CONNECTOR = new Rate(160, 1, 512);

    // Limits that nftables enforces. The limits for gossip and reports are at least twice those of
    // the node agent, so the kernel never drops the traffic of an honest node.

    /** The gossip packets per fabric address. */
    public static final Rate NFT_GOSSIP = new Rate(320, 1, 512);

    /** The report packets per fabric address. */
    public static final Rate NFT_REPORTS = new Rate(320, 1, 8_192);

    /**
     * All other packets per fabric address to a cloud node, such as echo requests. Replies and
     * packets from nodes with the authority are exempt.
     */
    public static final Rate NFT_OTHER = new Rate(320, 1, 1_024);

    /** The TCP connections that a cloud node accepts per fabric address. */
    public static final Rate TCP_CONNECTIONS = new Rate(1, 1, 12);

    /** The TCP segments per fabric address to a cloud node. */
    public static final Rate TCP_SEGMENTS = new Rate(64, 1, 256);

    /** The TCP bytes per fabric address to a cloud node. The burst is two maximal Artery frames. */
    public static final Rate TCP_BYTES = new Rate(16 << 10, 1, 128 << 10);

    /** The IKE_AUTH responses of a cloud node per address and port. */
    public static final Rate IKE_AUTH = new Rate(12, 60, 8);

    /** The CREATE_CHILD_SA responses of a cloud node per address and port. */
    public static final Rate IKE_CHILD = new Rate(60, 60, 24);

    /** The INFORMATIONAL responses of a cloud node per address and port. */
    public static final Rate IKE_INFORMATIONAL = new Rate(1_200, 60, 64);

    /**
     * The size of each nftables set for IKE limits. The sets are small because every listing of the
     * table includes them. Senders that do not fit are not limited.
     */
    public static final int MAX_IKE_SENDERS = 512;

    /** The ESP packets in the tunnel of a flooding node. Decrypting them costs 1/60 of a CPU. */
    public static final Rate POLICED_PACKETS = new Rate(60, 1, 60);

    /** The UDP datagrams from a flooding node. The rate is enough for gossip to work. */
    public static final Rate POLICED_DATAGRAMS = new Rate(5, 1, 5);

    // Joining and enrollment.

    /**
     * The Akka cluster join requests per host. The period is shorter than an edge's pause between
     * requests, and than the time any node waits before it forms a cluster. The burst covers
     * requests that were queued for a connection.
     */
    public static final Rate CLUSTER_JOINS = new Rate(1, 2, 3);

    /** The failed enrollment requests per address within a minute of the first failure. */
    public static final int MAX_ENROLL_FAILURES = 20;

    /** The open connections to the enrollment server. */
    public static final int MAX_ENROLL_CONNECTIONS = 256;

    /** The addresses that are tracked for cluster joins, and for failed enrollments. */
    public static final int MAX_JOIN_SENDERS = 4_096;

    // Queues, connections and memory.

    /** The senders that a rate limiter or an nftables set tracks, unless it has its own bound. */
    public static final int MAX_SENDERS = 16_384;

    /** The bytes of gossip that wait to be processed. */
    public static final int MAX_MAILBOX_BYTES = 16 << 20;

    /** The waiting bytes of gossip per sender: four ticks of an honest neighbour's send budget. */
    public static final int MAX_SENDER_MAILBOX_BYTES = 256 << 10;

    /** The report messages, and the acknowledgements, that wait to be processed. */
    public static final int MAX_QUEUED_REPORTS = 256;

    /** The DNS TCP connections of the node's pods, and separately those of external clients. */
    public static final int MAX_DNS_CONNECTIONS = 256;

    /** The DNS TCP connections per client address. */
    public static final int MAX_DNS_CLIENT_CONNECTIONS = 32;

    /** The DNS queries that wait for an upstream server. */
    public static final int MAX_DNS_PENDING = 512;

    /** The DNS queries per client address that wait for an upstream server. */
    public static final int MAX_DNS_CLIENT_PENDING = 128;

    private FloodLimits() {}
}
