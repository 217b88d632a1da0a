// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import io.selvedge.model.Payload;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;

/** The header and decoded payload of a verified record. */
public record DecodedRecord(RecordHeader header, Payload payload) {
  public RecordSubjectId subject() {
    return header.subject();
  }

  public RecordPublicKey writer() {
    return header.writer();
  }
}
