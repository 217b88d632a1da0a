// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.List;

/**
 * The addresses that a node has assigned to its pods, as published by that node. They replace the
 * addresses in {@link NodePods}, so peers follow a restarted pod without the authority. A receiver
 * accepts an address only if it is in the node's pod CIDRs and the pod is scheduled to the node.
 *
 * @param part the number of this record, if the entries are split over several records
 * @param parts the number of records that existed when this record was written
 * @param withdrawn whether the node has stopped reporting, so that {@link NodePods} applies again
 */
public record PodAddresses(List<Entry> entries, int part, int parts, boolean withdrawn)
    implements Payload {
  public static final int MAX_PARTS = 16;
  public static final PodAddresses WITHDRAWN = new PodAddresses(List.of(), 0, 1, true);

  public PodAddresses {
    entries = List.copyOf(entries);
  }

  /** Creates the list of all addresses of a node. */
  public PodAddresses(List<Entry> entries) {
    this(entries, 0, 1, false);
  }

  @Override
  public RecordType type() {
    return RecordType.POD_ADDRESSES;
  }

  /**
   * The addresses of one pod.
   *
   * @param pod the pod, as {@code namespace/name}
   * @param uid empty if the container runtime did not provide it
   */
  public record Entry(String pod, String uid, List<IpAddress> addresses) {
    public Entry {
      addresses = List.copyOf(addresses);
    }
  }
}
