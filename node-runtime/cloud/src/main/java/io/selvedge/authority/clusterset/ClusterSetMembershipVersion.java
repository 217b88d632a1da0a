// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority.clusterset;

/**
 * Orders a stored membership relative to its published record. The stored copy may be older,
 * because it may come from a backup, or another cloud node may have read the manifests since.
 *
 * @param generation the number of joins, as in the published record
 * @param endPending whether the membership was ended here and has not been compared with the
 *     published record since. Such an end also applies to a later generation.
 */
public record ClusterSetMembershipVersion(int generation, boolean endPending) {
  static ClusterSetMembershipVersion of(int generation) {
    return new ClusterSetMembershipVersion(generation, false);
  }

  ClusterSetMembershipVersion withEndPending() {
    return new ClusterSetMembershipVersion(generation, true);
  }

  /** Returns this version after it has been compared with the published record. */
  ClusterSetMembershipVersion compared() {
    return of(generation);
  }
}
