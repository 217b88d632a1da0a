// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

/**
 * Identifies the object that a record describes, as {@code cluster/uid}. A node's UID is immutable,
 * whereas its name is an attribute of its grant.
 */
public record RecordSubjectId(String cluster, String uid) implements Comparable<RecordSubjectId> {
  public RecordSubjectId {
    if (cluster.isEmpty() || uid.isEmpty() || cluster.indexOf('/') >= 0) {
      throw new IllegalArgumentException(
          "a subject needs a non-empty cluster name without '/' and a non-empty UID");
    }
  }

  public static RecordSubjectId parse(String text) {
    int slash = text.indexOf('/');
    if (slash < 0) {
      throw new IllegalArgumentException("invalid subject '" + text + "': expected cluster/uid");
    }
    // Each record of a node names it twice, and a view retains the records of thousands of nodes.
    return new RecordSubjectId(
        text.substring(0, slash).intern(), text.substring(slash + 1).intern());
  }

  @Override
  public int compareTo(RecordSubjectId other) {
    int byCluster = cluster.compareTo(other.cluster);
    return byCluster != 0 ? byCluster : uid.compareTo(other.uid);
  }

  @Override
  public String toString() {
    return cluster + "/" + uid;
  }
}
