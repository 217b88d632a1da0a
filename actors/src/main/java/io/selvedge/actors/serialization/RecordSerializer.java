// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.ser.std.StdSerializer;
import io.selvedge.replication.record.SignedRecord;
import java.io.IOException;

/**
 * Serializes a signed record as its bytes. Text formats also get a human-readable description,
 * which is ignored when the record is read.
 */
final class RecordSerializer extends StdSerializer<SignedRecord> {
  RecordSerializer() {
    super(SignedRecord.class);
  }

  @Override
  public void serialize(SignedRecord record, JsonGenerator json, SerializerProvider provider)
      throws IOException {
    json.writeStartObject();
    if (json.canWriteBinaryNatively()) {
      json.writeBinaryField("bytes", record.bytes().toArray());
    } else {
      writeReadable(record, json);
    }
    json.writeEndObject();
  }

  private static void writeReadable(SignedRecord record, JsonGenerator json) throws IOException {
    var header = record.header();
    json.writeStringField("type", header.type().toString());
    json.writeStringField("subject", header.subject().toString());
    json.writeStringField("scope", header.scope().toString());
    json.writeStringField("version", header.version().toString());
    if (header.publication() > 0) {
      json.writeNumberField("publication", header.publication());
    }
    // The text of a Service with many pods would be several times as long as its bytes.
    json.writeStringField(
        "payload",
        "%.600s"
            .formatted(record.decode().map(decoded -> decoded.payload().toString()).orElse("?")));
    json.writeStringField("bytes", record.bytes().hex());
  }
}
