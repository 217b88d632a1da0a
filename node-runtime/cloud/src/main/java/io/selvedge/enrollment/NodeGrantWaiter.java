// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.enrollment;

import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;

/** Obtains the authority's grants or revocations for nodes whose registration has just changed. */
@FunctionalInterface
public interface NodeGrantWaiter {
  /**
   * Blocks until the authority has processed the registrations, and returns its published records.
   *
   * @param isComplete tests whether the published records include all expected records
   */
  PublishedRecords await(AuthorityDirectories directories, Predicate<List<SignedRecord>> isComplete)
      throws IOException;

  /**
   * All records that the authority has published so far.
   *
   * @param problems messages that describe each problem and how to fix it
   */
  record PublishedRecords(List<SignedRecord> records, List<String> problems) {
    public PublishedRecords {
      records = List.copyOf(records);
      problems = List.copyOf(problems);
    }
  }
}
