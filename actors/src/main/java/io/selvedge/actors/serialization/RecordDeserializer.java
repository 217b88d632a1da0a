// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.serialization;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.deser.std.StdDeserializer;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.selvedge.model.Bytes;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.MalformedRecordException;
import java.io.IOException;

/**
 * Deserializes a signed record from its {@code bytes} field and ignores the human-readable fields.
 */
final class RecordDeserializer extends StdDeserializer<SignedRecord> {
  RecordDeserializer() {
    super(SignedRecord.class);
  }

  @Override
  public SignedRecord deserialize(JsonParser parser, DeserializationContext context)
      throws IOException {
    var bytes = parser.readValueAsTree().get("bytes");
    try {
      return switch (bytes) {
        case TextNode hex -> SignedRecord.parse(Bytes.ofHex(hex.textValue()));
        case BinaryNode binary -> SignedRecord.parse(Bytes.of(binary.binaryValue()));
        case null, default ->
            context.reportInputMismatch(this, "signed record has no 'bytes' field");
      };
    } catch (MalformedRecordException malformed) {
      return context.reportInputMismatch(this, "%s", malformed.getMessage());
    }
  }
}
