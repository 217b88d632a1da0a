// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import java.util.Comparator;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * A record in which a node lists the service pods that it actually runs, to correct outdated data
 * from the Kubernetes API. The record overrides the API only for the pods that it lists, so an old
 * record from an unresponsive node cannot hide newer pods.
 *
 * @param disconnected whether the node has been disconnected from the cloud for so long that
 *     Kubernetes probably considers the node down
 */
public record LocalServicePods(SortedSet<Entry> entries, boolean disconnected) implements Payload {
  public static final LocalServicePods NONE = new LocalServicePods(new TreeSet<>(), false);

  public LocalServicePods {
    entries = ImmutableCopies.sortedSet(entries);
  }

  /** The state of a pod as reported by its node, which can override the Kubernetes API. */
  public enum ReportedState {
    /** The pod is running. Its readiness is taken from the Kubernetes API. */
    RUNNING,
    READY,
    UNREADY,
    /** No pod with this name is running at this address. */
    GONE
  }

  /**
   * The state that a node reports for one pod address of one service. The natural order is
   * consistent with {@code equals}.
   *
   * @param service the service, as {@code namespace/name}
   * @param claim the reported state of the pod
   * @param since the time at which this state was first reported, in seconds of the node's wall
   *     clock
   * @param listed whether a ready state applies only while the service lists a pod with this name
   *     on the reporting node
   */
  public record Entry(
      String service,
      String pod,
      IpAddress address,
      ReportedState claim,
      long since,
      boolean listed)
      implements Comparable<Entry> {
    /** Orders entries by service, pod and address, ignoring the reported state. */
    public static final Comparator<Entry> BY_POD =
        Comparator.comparing(Entry::service)
            .thenComparing(Entry::pod)
            .thenComparing(Entry::address);

    private static final Comparator<Entry> ORDER =
        BY_POD
            .thenComparing(Entry::claim)
            .thenComparingLong(Entry::since)
            .thenComparing(Entry::listed);

    @Override
    public int compareTo(Entry other) {
      return ORDER.compare(this, other);
    }
  }

  @Override
  public RecordType type() {
    return RecordType.LOCAL_PODS;
  }
}
