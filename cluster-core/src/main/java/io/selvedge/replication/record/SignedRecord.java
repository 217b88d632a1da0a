// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import io.selvedge.model.Bytes;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSlotKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.RecordCodec;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An immutable record with its writer's signature, which is not necessarily verified. Two records
 * are equal if their bodies are equal, regardless of their signatures.
 */
public final class SignedRecord {
  private final RecordHeader header;
  private final Bytes body;
  private final Bytes signature;
  private final Bytes hash;
  private final Bytes slotHash;

  /** Caches a part of a Community, whose entity reads all parts several times for each change. */
  private @Nullable DecodedRecord community;

  public SignedRecord(RecordHeader header, Bytes body, Bytes signature) {
    this.header = header;
    this.body = body;
    this.signature = signature;
    this.hash = Sha256.of(body);
    this.slotHash = Sha256.of(header.slot());
  }

  /** Parses the encoding produced by {@link #bytes}. Does not verify the signature. */
  public static SignedRecord parse(Bytes bytes) throws MalformedRecordException {
    var parts = RecordCodec.parse(bytes);
    return new SignedRecord(parts.header(), parts.body(), parts.signature());
  }

  public RecordHeader header() {
    return header;
  }

  public RecordSlotKey slot() {
    return header.slot();
  }

  public ReplicationScope scope() {
    return header.scope();
  }

  public RecordVersion version() {
    return header.version();
  }

  public RecordType type() {
    return header.type();
  }

  public RecordSubjectId subject() {
    return header.subject();
  }

  public RecordPublicKey writer() {
    return header.writer();
  }

  /** Returns the signed bytes exactly as they were received. */
  public Bytes body() {
    return body;
  }

  public Bytes signature() {
    return signature;
  }

  /**
   * Returns the SHA-256 hash of the body. It distinguishes and orders conflicting records that a
   * writer signed with the same version.
   */
  public Bytes hash() {
    return hash;
  }

  /**
   * Returns the identifier that all versions of this record share in gossip messages: the first
   * {@value GossipMessage#HASH_SIZE} bytes of the SHA-256 hash of its scope, subject, type and
   * writer.
   */
  public Bytes slotHash() {
    return slotHash;
  }

  /** Returns the encoded record, as it is sent on the wire and stored on disk. */
  public Bytes bytes() {
    return RecordCodec.record(body, signature);
  }

  /** Returns the length of {@link #bytes}, possibly overestimated by a few bytes. */
  public int size() {
    return body.size() + signature.size() + 6;
  }

  /**
   * Decodes the payload. Returns empty if the type is unknown or the payload is malformed. Such a
   * record is still stored and forwarded, but this node does not use it.
   */
  public Optional<DecodedRecord> decode() {
    var decoded = community;
    try {
      var payload = decoded == null ? RecordCodec.payloadOf(header.type(), body) : null;
      if (payload != null) {
        decoded = new DecodedRecord(header, payload);
        community = payload instanceof Payload.Community ? decoded : null;
      }
      return Optional.ofNullable(decoded);
    } catch (MalformedRecordException malformed) {
      return Optional.empty();
    }
  }

  /** Returns the payload, or null if {@link #decode} returns empty. */
  public @Nullable Payload decodePayload() {
    return decode().map(DecodedRecord::payload).orElse(null);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof SignedRecord that && hash.equals(that.hash);
  }

  @Override
  public int hashCode() {
    return hash.hashCode();
  }

  @Override
  public String toString() {
    return "%s of %s in %s, version %s by %.8s"
        .formatted(
            header.type(), header.subject(), header.scope(), header.version(), header.writer());
  }
}
