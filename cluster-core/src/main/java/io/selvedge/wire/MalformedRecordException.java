// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import com.google.protobuf.InvalidProtocolBufferException;

/** Thrown when received bytes are not a valid record or message. Identifies the invalid field. */
public final class MalformedRecordException extends Exception {
  private static final long serialVersionUID = 1;

  private final String field;

  public MalformedRecordException(String field, String problem) {
    super(field + ": " + problem);
    this.field = field;
  }

  /** Creates an exception for a field that is not a valid Protobuf message. */
  MalformedRecordException(String field, InvalidProtocolBufferException notProtobuf) {
    this(field, String.valueOf(notProtobuf.getMessage()));
  }

  /** Returns the path of the invalid field, for example {@code endpoint.port}. */
  public String field() {
    return field;
  }
}
