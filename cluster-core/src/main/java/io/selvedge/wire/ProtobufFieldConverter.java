// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.ReplicationScope;
import io.selvedge.wire.proto.CidrProto;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/** Converts and validates individual protobuf fields. Every exception names the invalid field. */
final class ProtobufFieldConverter {
  /**
   * The maximum length of a text field. It fits any prefixed Kubernetes name and is still small
   * enough for a datagram.
   */
  static final int NAME_SIZE_MAX = 320;

  private static final byte[] V4_MAPPED = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, -1, -1};

  private ProtobufFieldConverter() {}

  /** Decodes one element of a repeated field. */
  @FunctionalInterface
  interface ElementDecoder<F, T> {
    T read(String field, F value) throws MalformedRecordException;
  }

  /**
   * Constructs a model value, converting an {@link IllegalArgumentException} into a {@link
   * MalformedRecordException} for the field.
   */
  static <T> T checked(String field, Supplier<T> value) throws MalformedRecordException {
    try {
      return value.get();
    } catch (IllegalArgumentException invalid) {
      throw new MalformedRecordException(field, String.valueOf(invalid.getMessage()));
    }
  }

  static Bytes bytes(ByteString value) {
    return Bytes.of(value.toByteArray());
  }

  static Bytes bytes(String field, ByteString value, int size) throws MalformedRecordException {
    if (value.size() != size) {
      throw new MalformedRecordException(
          field, "has %d bytes, expected %d".formatted(value.size(), size));
    }
    return bytes(value);
  }

  static ByteString byteString(Bytes value) {
    return ByteString.copyFrom(value.toArray());
  }

  static ByteString byteString(RecordPublicKey key) {
    return byteString(key.bytes());
  }

  static ByteString byteString(IkeKey key) {
    return byteString(key.spki());
  }

  static ByteString byteString(IpAddress address) {
    return byteString(address.bytes());
  }

  static <T> T parsed(String field, Parser<T> parser, byte[] bytes)
      throws MalformedRecordException {
    try {
      return parser.parseFrom(bytes);
    } catch (InvalidProtocolBufferException notProtobuf) {
      throw new MalformedRecordException(field, notProtobuf);
    }
  }

  static RecordPublicKey recordKey(String field, ByteString value) throws MalformedRecordException {
    return new RecordPublicKey(bytes(field, value, 32));
  }

  static int portNumber(String field, int value) throws MalformedRecordException {
    return number(field, value, 1, 0xffff);
  }

  /** Returns a port number, or 0 for none. */
  static int optionalPort(String field, int value) throws MalformedRecordException {
    return number(field, value, 0, 0xffff);
  }

  static int positive(String field, int value) throws MalformedRecordException {
    return number(field, value, 1, Integer.MAX_VALUE);
  }

  static int number(String field, int value, int min, int max) throws MalformedRecordException {
    if (value < min || value > max) {
      throw new MalformedRecordException(
          field,
          "%s is outside the range %d to %d".formatted(Integer.toUnsignedString(value), min, max));
    }
    return value;
  }

  static long count(String field, long value) throws MalformedRecordException {
    if (value < 0) {
      throw new MalformedRecordException(field, Long.toUnsignedString(value) + " is too large");
    }
    return value;
  }

  static String name(String field, String value) throws MalformedRecordException {
    if (value.isEmpty()) {
      throw new MalformedRecordException(field, "is empty");
    }
    return text(field, value);
  }

  static String text(String field, String value) throws MalformedRecordException {
    if (value.length() > NAME_SIZE_MAX) {
      throw new MalformedRecordException(
          field, "has %d characters; the limit is %d".formatted(value.length(), NAME_SIZE_MAX));
    }
    return value;
  }

  static RecordSubjectId subject(String field, String value) throws MalformedRecordException {
    text(field, value);
    return checked(field, () -> RecordSubjectId.parse(value));
  }

  /**
   * Parses a scope and requires its canonical form, because alternative spellings would produce
   * different digests.
   */
  static ReplicationScope scope(String field, String value) throws MalformedRecordException {
    text(field, value);
    var scope = checked(field, () -> ReplicationScope.parse(value));
    if (!scope.toString().equals(value) || value.endsWith(":")) {
      throw new MalformedRecordException(field, "'" + value + "' is not a valid scope");
    }
    return scope;
  }

  /**
   * Parses an IP address and requires its canonical form: IPv4-mapped IPv6 addresses are rejected.
   */
  static IpAddress address(String field, ByteString value) throws MalformedRecordException {
    byte[] bytes = value.toByteArray();
    if (bytes.length == 16 && Arrays.equals(bytes, 0, 12, V4_MAPPED, 0, 12)) {
      throw new MalformedRecordException(
          field, "is an IPv4-mapped IPv6 address; IPv4 addresses must be encoded in 4 bytes");
    }
    return checked(field, () -> IpAddress.of(bytes));
  }

  static <F, T> List<T> list(String field, List<F> values, ElementDecoder<F, T> reader)
      throws MalformedRecordException {
    var list = new ArrayList<T>(values.size());
    for (F value : values) {
      list.add(reader.read(field, value));
    }
    return list;
  }

  static <F, T extends Comparable<? super T>> SortedSet<T> set(
      String field, List<F> values, ElementDecoder<F, T> reader) throws MalformedRecordException {
    return new TreeSet<>(list(field, values, reader));
  }

  static List<CidrProto> cidrs(Collection<Cidr> cidrs) {
    return cidrs.stream().map(ProtobufFieldConverter::cidr).toList();
  }

  static CidrProto cidr(Cidr cidr) {
    return CidrProto.newBuilder()
        .setAddress(byteString(cidr.base()))
        .setLength(cidr.length())
        .build();
  }

  static SortedSet<Cidr> cidrs(String field, List<CidrProto> protos)
      throws MalformedRecordException {
    return set(field, protos, ProtobufFieldConverter::cidr);
  }

  static Cidr cidr(String field, CidrProto proto) throws MalformedRecordException {
    var base = address(field, proto.getAddress());
    return checked(field, () -> new Cidr(base, proto.getLength()));
  }

  static List<ByteString> addresses(List<IpAddress> addresses) {
    return addresses.stream().map(ProtobufFieldConverter::byteString).toList();
  }

  static List<IpAddress> addresses(String field, List<ByteString> protos)
      throws MalformedRecordException {
    return list(field, protos, ProtobufFieldConverter::address);
  }

  /** Returns each key followed by its value, which is smaller on the wire than a protobuf map. */
  static List<String> alternating(SortedMap<String, String> map) {
    var texts = new ArrayList<String>();
    map.forEach((key, value) -> Collections.addAll(texts, key, value));
    return texts;
  }

  /** Reverses {@link #alternating}. The strings are interned, because many objects share them. */
  static SortedMap<String, String> stringMap(String field, List<String> alternating)
      throws MalformedRecordException {
    if (alternating.size() % 2 != 0) {
      throw new MalformedRecordException(field, "has no value for its last key");
    }
    var map = new TreeMap<String, String>();
    for (int i = 0; i < alternating.size(); i += 2) {
      map.put(alternating.get(i).intern(), alternating.get(i + 1).intern());
    }
    return map;
  }
}
