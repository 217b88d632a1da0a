// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.Payload;
import io.selvedge.model.PolicySnapshotBucket;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordType;
import io.selvedge.testing.Arbitraries;
import io.selvedge.testing.PolicyRecordArbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

class RecordCodecProperties {
  @Property(tries = 300)
  void payloadRoundTrips(@ForAll("payloads") Payload payload) throws MalformedRecordException {
    var bytes = RecordCodec.payload(payload);

    assertThat(RecordCodec.payload(payload.type(), bytes)).isEqualTo(payload);
  }

  @Property(tries = 200)
  void policyContentRoundTrips(@ForAll("contents") PolicySnapshotBucket.Content content)
      throws MalformedRecordException {
    assertThat(PolicyRecordCodec.decode(PolicyRecordCodec.encode(content))).isEqualTo(content);
  }

  @Property(tries = 200)
  void corruptPolicyContentThrowsOnlyMalformedRecord(
      @ForAll("contents") PolicySnapshotBucket.Content content,
      @ForAll byte noise,
      @ForAll int at) {
    byte[] bytes = PolicyRecordCodec.encode(content);
    if (bytes.length > 0) {
      bytes[Math.floorMod(at, bytes.length)] = noise;
    }
    try {
      PolicyRecordCodec.decode(bytes);
    } catch (MalformedRecordException malformed) {
      assertThat(malformed.field()).isNotEmpty();
    }
  }

  @Provide
  Arbitrary<PolicySnapshotBucket.Content> contents() {
    return PolicyRecordArbitraries.contents();
  }

  @Property(tries = 200)
  void recordRoundTrips(
      @ForAll("headers") RecordHeader header,
      @ForAll("payloadBytes") Bytes payload,
      @ForAll("signatures") Bytes signature)
      throws MalformedRecordException {
    var body = RecordCodec.body(header, payload);

    var parts = RecordCodec.parse(RecordCodec.record(body, signature));

    assertThat(parts).isEqualTo(new RecordCodec.ParsedFields(header, payload, body, signature));
  }

  /**
   * Decoding arbitrary bytes either succeeds or throws {@code MalformedRecordException}. It never
   * throws another exception.
   */
  @Property(tries = 500)
  void corruptPayloadThrowsOnlyMalformedRecord(
      @ForAll("payloads") Payload payload, @ForAll byte noise, @ForAll int at) {
    byte[] bytes = RecordCodec.payload(payload).toArray();
    if (bytes.length > 0) {
      bytes[Math.floorMod(at, bytes.length)] = noise;
    }
    for (int type = 1; type <= RecordType.REMOTE_EDGE_TUNNELS.number(); type++) {
      try {
        RecordCodec.payload(new RecordType(type), Bytes.of(bytes));
      } catch (MalformedRecordException malformed) {
        assertThat(malformed.field()).isNotEmpty();
      }
    }
  }

  /**
   * Derives the payload types from the sealed interface, so that the test fails for a type without
   * a codec or generator.
   */
  @Provide
  Arbitrary<Payload> payloads() {
    return net.jqwik.api.Arbitraries.of(Payload.class.getPermittedSubclasses())
        .flatMap(Arbitraries::payloads);
  }

  @Provide
  Arbitrary<RecordHeader> headers() {
    return Combinators.combine(
            net.jqwik.api.Arbitraries.integers().greaterOrEqual(1).map(RecordType::new),
            Arbitraries.subjects(),
            Arbitraries.recordKeys(),
            Arbitraries.scopes(),
            Arbitraries.versions(),
            net.jqwik.api.Arbitraries.longs().greaterOrEqual(0))
        .as(RecordHeader::new);
  }

  @Provide
  Arbitrary<Bytes> payloadBytes() {
    return net.jqwik.api.Arbitraries.integers().between(0, 300).flatMap(Arbitraries::bytesOf);
  }

  @Provide
  Arbitrary<Bytes> signatures() {
    return Arbitraries.bytesOf(RecordCodec.SIGNATURE_SIZE);
  }
}
