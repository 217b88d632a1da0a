// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.trust;

import io.selvedge.model.RecordPublicKey;
import java.util.Comparator;

/** Ranks conflicting records from different authorities: the root wins, and then the lower key. */
record AuthorityPriority(boolean isRoot, RecordPublicKey writer)
    implements Comparable<AuthorityPriority> {
  private static final Comparator<AuthorityPriority> ORDER =
      Comparator.comparing(AuthorityPriority::isRoot, Comparator.reverseOrder())
          .thenComparing(AuthorityPriority::writer);

  @Override
  public int compareTo(AuthorityPriority other) {
    return ORDER.compare(this, other);
  }
}
