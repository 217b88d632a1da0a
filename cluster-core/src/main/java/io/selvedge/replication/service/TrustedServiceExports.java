// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.service;

import io.selvedge.model.ImmutableCopies;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * An immutable snapshot of the exported Services that a node stores and that are within the signed
 * limits, including those of its own cluster. Each connector publishes its own copy of its
 * cluster's exports; {@link ImportedServices} chooses among the copies.
 *
 * @param copies the Services of each connector that exports any, by cluster and connector name
 * @param problems a warning for each cluster whose exports exceed {@link
 *     ServiceExportLimitCheck#MAX_BACKENDS}, by cluster name
 */
public record TrustedServiceExports(
    SortedMap<String, SortedMap<String, TrustedServices>> copies,
    SortedMap<String, String> problems) {
  public static final TrustedServiceExports NONE =
      new TrustedServiceExports(new TreeMap<>(), new TreeMap<>());

  public TrustedServiceExports {
    copies = ImmutableCopies.sortedMap(copies);
    problems = ImmutableCopies.sortedMap(problems);
  }

  /** Returns the non-empty copies of one cluster's exports, by connector name. */
  public SortedMap<String, TrustedServices> of(String cluster) {
    return copies.getOrDefault(cluster, Collections.emptySortedMap());
  }

  /** Returns the Services that one connector exports. */
  public TrustedServices of(String cluster, String connector) {
    return of(cluster).getOrDefault(connector, TrustedServices.NONE);
  }

  /** Returns a snapshot in which one connector's copy is replaced. */
  public TrustedServiceExports with(String cluster, String connector, TrustedServices services) {
    var byConnector = new TreeMap<>(of(cluster));
    byConnector.compute(connector, (_, _) -> services.isEmpty() ? null : services);
    var all = new TreeMap<>(copies);
    all.compute(
        cluster,
        (_, _) -> byConnector.isEmpty() ? null : Collections.unmodifiableSortedMap(byConnector));
    return new TrustedServiceExports(all, problems);
  }

  TrustedServiceExports withProblem(String cluster, String problem) {
    var all = new TreeMap<>(problems);
    all.put(cluster, problem);
    return new TrustedServiceExports(copies, all);
  }

  TrustedServiceExports without(String cluster) {
    var all = new TreeMap<>(copies);
    all.remove(cluster);
    var otherProblems = new TreeMap<>(problems);
    otherProblems.remove(cluster);
    return new TrustedServiceExports(all, otherProblems);
  }

  public boolean isEmpty() {
    return copies.isEmpty();
  }
}
