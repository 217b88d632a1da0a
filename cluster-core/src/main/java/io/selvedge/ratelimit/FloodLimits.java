// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.ratelimit;

/**
 * The limits that protect a node from floods of traffic. The arguments of each {@link
 * TokenBucketRate} are the tokens per period, the period in seconds, and the burst. In this class,
 * "cloud node" means a connector or a node that runs the authority. Cloud agents have the same
 * limits as edges unless stated otherwise. The limits for each writer of records are in {@link
 * RecordQuota}. A test compares all values with {@code docs/contributing/rate-limits.md}.
 */
public final class FloodLimits {
  // Limits on the traffic that a node sends. They are lower than the limits that receivers
  // enforce, so the traffic of a well-behaved node is not dropped.

  /** The rate limit for gossip datagrams that an edge or a cloud agent sends to one cloud node. */
  public static final TokenBucketRate GOSSIP_SEND = new TokenBucketRate(16, 1, 2_048);

  /**
   * The rate limit for report batches that a node sends. It allows twice the default send window
   * per second.
   */
  public static final TokenBucketRate REPORT_SEND = new TokenBucketRate(32, 1, 2_048);

  /**
   * The peak rate at which a node sends gossip datagrams to one cloud node. The same rate applies
   * separately to report batches. Connectors may gossip at this rate indefinitely, which costs the
   * receiver 5% of a CPU. The burst allows one datagram for each member of a large Community.
   */
  public static final TokenBucketRate PEAK_SEND = new TokenBucketRate(32, 1, 128);

  /**
   * The rate limit for gossip datagrams with exports that a node sends to one cloud node. It leaves
   * a quarter of {@link #PEAK_SEND} for other records and for comparisons.
   */
  public static final TokenBucketRate EXPORT_SEND = new TokenBucketRate(24, 1, 96);

  /**
   * The peak rate at which a node that runs the authority sends report batches. It is below the
   * receiver's nftables limit, {@link #NFT_REPORTS}.
   */
  public static final TokenBucketRate AUTHORITY_PEAK_SEND = new TokenBucketRate(128, 1, 128);

  /**
   * The rate limit that an edge or a cloud agent applies to its own writes to the authority's
   * journal. Each report costs one token, and each message costs a few more.
   */
  public static final TokenBucketRate JOURNAL_SEND = new TokenBucketRate(12, 1, 64);

  /**
   * The rate limit for Service records that an edge forwards from cloud nodes to its gossip
   * neighbours.
   */
  public static final TokenBucketRate SERVICE_PUSH = new TokenBucketRate(8, 1, 32);

  /**
   * The rate limit for the records in which a node publishes its pod addresses. It uses half of
   * {@link RecordQuota#NODE}, so that other nodes still accept the node's endpoint.
   */
  public static final TokenBucketRate POD_ADDRESSES = new TokenBucketRate(1, 1, 8);

  // Gossip that a node receives.

  /**
   * The rate limit for gossip datagrams that a cloud node accepts for verification from one node.
   * It is one eighth above {@link #PEAK_SEND} to allow for summary messages, and its burst is one
   * second larger.
   */
  public static final TokenBucketRate GOSSIP_RECEIVE = new TokenBucketRate(36, 1, 164);

  /**
   * The rate limit for index entries that a node examines to answer the requests of one gossip
   * neighbour. The rate costs a connector a few percent of a CPU, and is enough for two connectors
   * to synchronize the records of 10,000 nodes.
   */
  public static final TokenBucketRate GOSSIP_EFFORT = new TokenBucketRate(50_000, 1, 50_000);

  /**
   * The rate limit for records with an invalid signature from one gossip neighbour. A well-behaved
   * neighbour sends none.
   */
  public static final TokenBucketRate FORGED_RECORDS = new TokenBucketRate(1, 1, 16);

  /**
   * The rate limit for already deleted records from one gossip neighbour, each of which costs a
   * signature check. A neighbour that was offline sends such records until it learns of their
   * deletion.
   */
  public static final TokenBucketRate OBSOLETE_RECORDS = new TokenBucketRate(16, 1, 256);

  /**
   * The base rate limit for bytes sent in response to one gossip neighbour's requests. The
   * neighbour gets a further allowance that depends on the size of the records that it replicates.
   */
  public static final TokenBucketRate RESPONSE_BYTES = new TokenBucketRate(12 << 10, 1, 64 << 10);

  /**
   * The maximum total size, in bytes, of stored records whose signing keys do not belong to any
   * known node or authority.
   */
  public static final int MAX_UNKNOWN_WRITER_BYTES = 1 << 20;

  /**
   * The rate limit for gossip bytes that a connector accepts from all connectors of one remote
   * cluster together. Each datagram counts as at least 1 KiB.
   */
  public static final TokenBucketRate CLUSTER_GOSSIP_BYTES =
      new TokenBucketRate(192 << 10, 1, 1 << 20);

  // Reports that a node receives.

  /**
   * The rate limit for report messages that are accepted for verification from one node. It allows
   * twice as many messages as {@link #JOURNAL_SEND}, because some messages are retransmitted.
   */
  public static final TokenBucketRate REPORT_MESSAGES = new TokenBucketRate(6, 1, 32);

  /**
   * The rate limit for report bytes accepted from one edge. It is low because each message causes a
   * journal commit and a fabric can have many edges.
   */
  public static final TokenBucketRate EDGE_REPORT_BYTES = new TokenBucketRate(4 << 10, 1, 2 << 20);

  /**
   * The rate limit for report bytes accepted from one node that is not an edge. It is higher than
   * for edges, because a connector reports on the tunnels to all its nodes.
   */
  public static final TokenBucketRate CLOUD_REPORT_BYTES =
      new TokenBucketRate(32 << 10, 1, 4 << 20);

  /**
   * The rate limit that a report gateway enforces on one node's journal writes, at one token per
   * report plus a few per message. It is above the sender's own limit, {@link #JOURNAL_SEND},
   * because batches can arrive late or twice.
   */
  public static final TokenBucketRate JOURNAL_RECEIVE = new TokenBucketRate(16, 1, 128);

  // Flood detection on cloud nodes, in datagrams per sender.

  /**
   * The peak datagram rate above which a sender is considered to be flooding. It applies separately
   * to gossip and to reports. The burst is that of {@link #PEAK_SEND} plus three seconds of
   * datagrams, because datagrams that the network delays can arrive together.
   */
  public static final TokenBucketRate FLOOD_PEAK = new TokenBucketRate(36, 1, 236);

  /**
   * The sustained rate of gossip datagrams above which an edge or a cloud agent is considered to be
   * flooding. It is 50% above {@link #GOSSIP_SEND}.
   */
  public static final TokenBucketRate FLOOD_GOSSIP = new TokenBucketRate(24, 1, 2_560);

  /**
   * The sustained rate of report datagrams above which an edge or a cloud agent is considered to be
   * flooding. It is 25% above {@link #REPORT_SEND}.
   */
  public static final TokenBucketRate FLOOD_REPORTS = new TokenBucketRate(40, 1, 2_560);

  /**
   * The datagram rate above which a connector is considered to be flooding. It applies separately
   * to gossip and to reports. Throttling a connector's tunnel would harm many nodes, so the limit
   * is higher than the send rate of any Selvedge release.
   */
  public static final TokenBucketRate FLOOD_CONNECTOR = new TokenBucketRate(160, 1, 512);

  // Limits that nftables enforces. The limits for gossip and reports are at least twice those of
  // the node agent, so the kernel never drops the traffic of an honest node.

  /** The nftables rate limit for gossip packets from one fabric address. */
  public static final TokenBucketRate NFT_GOSSIP = new TokenBucketRate(320, 1, 512);

  /** The nftables rate limit for report packets from one fabric address. */
  public static final TokenBucketRate NFT_REPORTS = new TokenBucketRate(320, 1, 8_192);

  /**
   * The nftables rate limit for packets from one fabric address to a cloud node that no other limit
   * covers, such as echo requests. Replies and packets from nodes that run the authority are
   * exempt.
   */
  public static final TokenBucketRate NFT_OTHER = new TokenBucketRate(320, 1, 1_024);

  /** The rate limit for new TCP connections from one fabric address to a cloud node. */
  public static final TokenBucketRate TCP_CONNECTIONS = new TokenBucketRate(1, 1, 12);

  /** The rate limit for TCP segments from one fabric address to a cloud node. */
  public static final TokenBucketRate TCP_SEGMENTS = new TokenBucketRate(64, 1, 256);

  /**
   * The rate limit for TCP bytes from one fabric address to a cloud node. The burst allows two Akka
   * Artery frames of maximum size.
   */
  public static final TokenBucketRate TCP_BYTES = new TokenBucketRate(16 << 10, 1, 128 << 10);

  /** The rate limit for IKE_AUTH responses that a cloud node sends to one address and port. */
  public static final TokenBucketRate IKE_AUTH = new TokenBucketRate(12, 60, 8);

  /**
   * The rate limit for CREATE_CHILD_SA responses that a cloud node sends to one address and port.
   */
  public static final TokenBucketRate IKE_CHILD = new TokenBucketRate(60, 60, 24);

  /**
   * The rate limit for IKE INFORMATIONAL responses that a cloud node sends to one address and port.
   */
  public static final TokenBucketRate IKE_INFORMATIONAL = new TokenBucketRate(1_200, 60, 64);

  /**
   * The rate limit for the IKE_INTERMEDIATE packets, and for the IKE_FOLLOWUP_KE packets, that a
   * cloud node sends in response to one address and port. A response with ML-KEM has two fragments.
   */
  public static final TokenBucketRate IKE_KEY_EXCHANGE = new TokenBucketRate(120, 60, 48);

  /**
   * The maximum number of senders in each nftables set that tracks IKE rate limits. The sets are
   * small because large sets would slow down every listing of the nftables table. Senders that do
   * not fit are not limited.
   */
  public static final int MAX_IKE_SENDERS = 512;

  /**
   * The rate to which the ESP packets of a flooding node are throttled. Decrypting packets at this
   * rate costs 1/60 of a CPU.
   */
  public static final TokenBucketRate POLICED_PACKETS = new TokenBucketRate(60, 1, 60);

  /**
   * The rate to which the UDP datagrams of a flooding node are throttled. It is still enough for
   * gossip to work.
   */
  public static final TokenBucketRate POLICED_DATAGRAMS = new TokenBucketRate(5, 1, 5);

  // Joining and enrollment.

  /**
   * The rate limit for Akka cluster join requests from one host. It allows a request more often
   * than an edge retries. A node whose request is dropped can also retry before it would form a
   * separate cluster. The burst allows for requests that were queued while the connection was being
   * opened.
   */
  public static final TokenBucketRate CLUSTER_JOINS = new TokenBucketRate(1, 2, 3);

  /**
   * The maximum number of failed enrollment requests from one address within a minute of the first
   * failure.
   */
  public static final int MAX_ENROLL_FAILURES = 20;

  /** The maximum number of open connections to the enrollment server. */
  public static final int MAX_ENROLL_CONNECTIONS = 256;

  /**
   * The maximum number of addresses tracked by the limiter for cluster joins, and by the limiter
   * for failed enrollments.
   */
  public static final int MAX_JOIN_SENDERS = 4_096;

  // Queues, connections and memory.

  /** The default maximum number of senders that a rate limiter tracks. */
  public static final int MAX_SENDERS = 16_384;

  /**
   * The maximum number of senders in a large nftables set that packets fill.
   *
   * <p>Linux allocates the hash table of such a set for its size modulo 65,536, and scans the whole
   * table every second. With this size, the table starts small and grows with its content. An empty
   * set of size 65,535 would use 2 MiB ({@code findings/nft-empty-set-allocates-its-size.sh}).
   */
  public static final int MAX_NFT_SENDERS = 65_536;

  /**
   * The maximum total size, in bytes, of received gossip datagrams that are queued for processing.
   */
  public static final int MAX_MAILBOX_BYTES = 16 << 20;

  /**
   * The maximum size, in bytes, of queued gossip datagrams from one sender. It equals the amount
   * that a well-behaved neighbour may send in four gossip ticks.
   */
  public static final int MAX_SENDER_MAILBOX_BYTES = 256 << 10;

  /**
   * The maximum number of report messages that are queued for processing. The same limit applies
   * separately to acknowledgements.
   */
  public static final int MAX_QUEUED_REPORTS = 256;

  /**
   * The maximum number of DNS TCP connections from the node's pods. The same limit applies
   * separately to external clients.
   */
  public static final int MAX_DNS_CONNECTIONS = 256;

  /** The maximum number of DNS TCP connections from one client address. */
  public static final int MAX_DNS_CLIENT_CONNECTIONS = 32;

  /** The maximum number of DNS queries that may wait for an upstream server at the same time. */
  public static final int MAX_DNS_PENDING = 512;

  /**
   * The maximum number of DNS queries from one client address that may wait for an upstream server
   * at the same time.
   */
  public static final int MAX_DNS_CLIENT_PENDING = 128;

  /** The maximum number of UDP responses per second from a DNS fallback server to one node. */
  public static final int MAX_DNS_FALLBACK_RATE = 2_000;

  private FloodLimits() {}
}
