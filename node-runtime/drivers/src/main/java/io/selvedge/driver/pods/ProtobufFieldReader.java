// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.pods;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A protobuf message that is read by field number, without generated classes. Only a few of a pod's
 * hundreds of fields are needed.
 */
final class ProtobufFieldReader {
  private final Map<Integer, List<byte[]>> parts = new HashMap<>();
  private final Map<Integer, Long> numbers = new HashMap<>();

  private ProtobufFieldReader() {}

  static ProtobufFieldReader of(byte[] message) throws IOException {
    var fields = new ProtobufFieldReader();
    var in = CodedInputStream.newInstance(message);
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      int field = WireFormat.getTagFieldNumber(tag);
      switch (WireFormat.getTagWireType(tag)) {
        case WireFormat.WIRETYPE_VARINT -> fields.numbers.put(field, in.readInt64());
        case WireFormat.WIRETYPE_LENGTH_DELIMITED ->
            fields.parts.computeIfAbsent(field, _ -> new ArrayList<>()).add(in.readByteArray());
        default -> in.skipField(tag);
      }
    }
    return fields;
  }

  List<ProtobufFieldReader> messages(int field) throws IOException {
    var messages = new ArrayList<ProtobufFieldReader>();
    for (var part : parts.getOrDefault(field, List.of())) {
      messages.add(of(part));
    }
    return messages;
  }

  /** Returns the nested message in a field, or an empty message if the field is absent. */
  ProtobufFieldReader message(int field) throws IOException {
    return has(field) ? messages(field).getLast() : new ProtobufFieldReader();
  }

  boolean has(int field) {
    return parts.containsKey(field);
  }

  String text(int field) {
    return new String(
        parts.getOrDefault(field, List.of(new byte[0])).getLast(), StandardCharsets.UTF_8);
  }

  long number(int field) {
    return numbers.getOrDefault(field, 0L);
  }

  Map<String, String> stringMap(int field) throws IOException {
    var stringMap = new HashMap<String, String>();
    messages(field).forEach(entry -> stringMap.put(entry.text(1), entry.text(2)));
    return stringMap;
  }
}
