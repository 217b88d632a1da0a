// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import static io.selvedge.wire.ProtobufFieldConverter.byteString;
import static io.selvedge.wire.ProtobufFieldConverter.bytes;
import static io.selvedge.wire.ProtobufFieldConverter.count;
import static io.selvedge.wire.ProtobufFieldConverter.positive;
import static io.selvedge.wire.ProtobufFieldConverter.recordKey;
import static io.selvedge.wire.ProtobufFieldConverter.scope;
import static io.selvedge.wire.ProtobufFieldConverter.subject;

import com.google.protobuf.InvalidProtocolBufferException;
import io.selvedge.model.Bytes;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.wire.proto.HeaderProto;
import io.selvedge.wire.proto.RecordBodyProto;
import io.selvedge.wire.proto.SignedRecordProto;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes signed records. Parsing validates the size, header and structure, but not the
 * signature. Unknown types and unknown fields in the body are preserved, because the body is
 * forwarded byte for byte. Unknown fields outside the signed body are dropped.
 */
public final class RecordCodec {
  /** The maximum size of a record in bytes, including its signature and framing. */
  public static final int RECORD_SIZE_MAX = 16 * 1024;

  /** The size of an Ed25519 signature in bytes (RFC 8032). */
  public static final int SIGNATURE_SIZE = 64;

  private RecordCodec() {}

  /**
   * The fields of a parsed record.
   *
   * @param body the signed bytes, exactly as they were received
   */
  public record ParsedFields(RecordHeader header, Bytes payload, Bytes body, Bytes signature) {}

  /** Encodes a header and payload as the record body, which is the input to the signature. */
  public static Bytes body(RecordHeader header, Bytes payload) {
    var head =
        HeaderProto.newBuilder()
            .setType(header.type().number())
            .setSubject(header.subject().toString())
            .setWriter(byteString(header.writer()))
            .setScope(header.scope().toString())
            .setEpoch(header.version().epoch())
            .setSequence(header.version().sequence())
            .setPublication(header.publication());
    var body = RecordBodyProto.newBuilder().setHeader(head).setPayload(byteString(payload));
    return Bytes.of(body.build().toByteArray());
  }

  /** Encodes a body and its signature as a record, as it is sent on the wire and stored on disk. */
  public static Bytes record(Bytes body, Bytes signature) {
    return Bytes.of(
        SignedRecordProto.newBuilder()
            .setBody(byteString(body))
            .setSignature(byteString(signature))
            .build()
            .toByteArray());
  }

  /**
   * Parses an encoded record without verifying its signature.
   *
   * @throws MalformedRecordException if the record is larger than {@link #RECORD_SIZE_MAX} or has
   *     an invalid field
   */
  public static ParsedFields parse(Bytes record) throws MalformedRecordException {
    if (record.size() > RECORD_SIZE_MAX) {
      throw new MalformedRecordException(
          "record", "has %d bytes; the limit is %d".formatted(record.size(), RECORD_SIZE_MAX));
    }
    try {
      var signed = SignedRecordProto.parseFrom(record.toArray());
      var signature = bytes("signature", signed.getSignature(), SIGNATURE_SIZE);
      var body = RecordBodyProto.parseFrom(signed.getBody());
      return new ParsedFields(
          header(body.getHeader()), bytes(body.getPayload()), bytes(signed.getBody()), signature);
    } catch (InvalidProtocolBufferException notProtobuf) {
      throw new MalformedRecordException("record", notProtobuf);
    }
  }

  public static Bytes payload(Payload payload) {
    return PayloadCodec.encode(payload);
  }

  /** Decodes a payload. Returns null if the record type is unknown to this version. */
  public static @Nullable Payload payload(RecordType type, Bytes payload)
      throws MalformedRecordException {
    try {
      return PayloadCodec.decode(type, payload.toArray());
    } catch (InvalidProtocolBufferException notProtobuf) {
      throw new MalformedRecordException("payload", notProtobuf);
    }
  }

  /**
   * Decodes the payload inside a record body. Returns null if the record type is unknown to this
   * version.
   */
  public static @Nullable Payload payloadOf(RecordType type, Bytes body)
      throws MalformedRecordException {
    try {
      return PayloadCodec.decode(
          type, RecordBodyProto.parseFrom(body.toArray()).getPayload().toByteArray());
    } catch (InvalidProtocolBufferException notProtobuf) {
      throw new MalformedRecordException("payload", notProtobuf);
    }
  }

  private static RecordHeader header(HeaderProto header) throws MalformedRecordException {
    int type = positive("header.type", header.getType());
    var writer = recordKey("header.writer", header.getWriter());
    return new RecordHeader(
        new RecordType(type),
        subject("header.subject", header.getSubject()),
        writer,
        scope("header.scope", header.getScope()),
        new RecordVersion(
            count("header.epoch", header.getEpoch()),
            count("header.sequence", header.getSequence())),
        count("header.publication", header.getPublication()));
  }
}
