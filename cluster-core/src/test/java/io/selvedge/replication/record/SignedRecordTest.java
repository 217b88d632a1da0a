// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.model.Bytes;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.index.IndexedRecordSet;
import io.selvedge.testing.TestKeys;
import io.selvedge.wire.GossipCodec;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecordException;
import io.selvedge.wire.RecordCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SignedRecordTest {
  private static final RecordSigner SIGNER = TestKeys.signer(1);
  private static final RecordSubjectId EDGE1 = new RecordSubjectId("beijing", "edge1");
  private static final ReplicationScope FABRIC = new ReplicationScope.Fabric();
  private static final RecordVersion VERSION = new RecordVersion(0, 1);
  private static final Payload ENDPOINT = new Payload.Endpoint(List.of(), 500, 1);

  private final RecordVerifier verifier = new RecordVerifier();

  @Test
  void verifiesRecordWithWriterKey() throws MalformedRecordException {
    var record = SIGNER.sign(EDGE1, FABRIC, VERSION, ENDPOINT);

    assertThat(verifier.test(SignedRecord.parse(record.bytes()))).isTrue();
    assertThat(record.decode()).contains(new DecodedRecord(record.header(), ENDPOINT));
  }

  @Test
  void rejectsAnyModifiedByte() {
    byte[] bytes = SIGNER.sign(EDGE1, FABRIC, VERSION, ENDPOINT).bytes().toArray();
    for (int i = 0; i < bytes.length; i++) {
      byte[] changed = bytes.clone();
      changed[i] ^= 1;
      assertThat(verifies(changed)).as("byte %d", i).isFalse();
    }
  }

  @Test
  void rejectsKeyThatIsNotCurvePoint() {
    var invalidKey = new RecordPublicKey(Bytes.ofHex("ff".repeat(32)));

    assertThat(verifier.verify(invalidKey, Bytes.EMPTY, Bytes.of(new byte[64]))).isFalse();
  }

  @Test
  void storesUnknownTypeWithoutDecodingIt() throws MalformedRecordException {
    var payload = Bytes.ofHex("0a0b0c");
    var record = SIGNER.sign(new RecordType(99), EDGE1, FABRIC, VERSION, payload);

    var read = SignedRecord.parse(record.bytes());

    assertThat(read.bytes()).isEqualTo(record.bytes());
    assertThat(read.decode()).isEmpty();
    assertThat(new IndexedRecordSet(List.of(read)).records()).containsExactly(record);
    assertThat(new IndexedRecordSet(List.of(read)).decoded()).isEmpty();
  }

  @Test
  void doesNotSignInvalidPayload() {
    var outOfRange = new Payload.Endpoint(List.of(), 0, 1);
    var crowd =
        IntStream.range(0, 2_000)
            .mapToObj(i -> new RecordSubjectId("beijing", "node" + i))
            .toList();
    var tooLarge = new Payload.Community("crowd", new TreeSet<>(crowd));

    assertThatThrownBy(() -> SIGNER.sign(EDGE1, FABRIC, VERSION, outOfRange))
        .hasMessageContaining("a value that the wire format does not support");
    assertThatThrownBy(() -> SIGNER.sign(EDGE1, FABRIC, VERSION, tooLarge))
        .hasMessageContaining("the limit is 16384");
  }

  @Test
  void datagramAuthenticatesSenderAndReceiver() throws MalformedRecordException {
    var message = new GossipMessage.Push(List.of(Bytes.ofHex("01")));
    var sender = TestKeys.signer(1);
    var receiver = TestKeys.signer(2);
    var other = TestKeys.signer(3);
    var datagram = GossipDatagram.seal(sender, receiver.key(), message);

    assertThat(GossipDatagram.open(receiver, sender.key(), datagram)).isEqualTo(message);
    assertThat(GossipDatagram.open(receiver, other.key(), datagram)).as("another sender").isNull();
    assertThat(GossipDatagram.open(other, sender.key(), datagram)).as("another receiver").isNull();
    assertThat(GossipDatagram.open(sender, receiver.key(), datagram)).as("a reflection").isNull();
    for (int i = 0; i < datagram.size(); i++) {
      var changed = datagram.toArray();
      changed[i] ^= 1;
      assertThat(GossipDatagram.open(receiver, sender.key(), Bytes.of(changed))).isNull();
    }
  }

  @Test
  void sharesSecretWithEveryValidKeyButNotWithTheNeutralPoint() throws MalformedRecordException {
    var text = Bytes.utf8("text");
    for (int i = 1; i < 200; i++) {
      var peer = TestKeys.signer(i);
      assertThat(SIGNER.authenticate(peer.key(), text))
          .isNotNull()
          .isEqualTo(peer.authenticate(SIGNER.key(), text));
    }
    var neutral = new RecordPublicKey(Bytes.ofHex("01" + "00".repeat(31)));
    assertThat(SIGNER.authenticate(neutral, text)).isNull();
    assertThat(GossipDatagram.open(SIGNER, neutral, Bytes.EMPTY)).isNull();
  }

  private boolean verifies(byte[] bytes) {
    try {
      return verifier.test(SignedRecord.parse(Bytes.of(bytes)));
    } catch (MalformedRecordException malformed) {
      return false;
    }
  }

  /** A node signs the content of a message with its record key, even if it is a record's body. */
  @Test
  void messageSignatureIsInvalidForRecord() throws MalformedRecordException {
    var body = SIGNER.sign(EDGE1, FABRIC, VERSION, ENDPOINT).body();
    var datagram = SignedEnvelope.sign(SIGNER, body);
    var signature = GossipCodec.decodeDatagram(datagram).signature();

    assertThat(SignedEnvelope.parse(datagram).open(verifier)).isEqualTo(body);
    assertThat(verifies(RecordCodec.record(body, signature).toArray())).isFalse();
    assertThat(verifies(datagram.toArray())).isFalse();
  }

  /** Records have no prefix, so the bytes that a message's signature covers must not be a body. */
  @Test
  void signedBytesOfMessageAreNotRecordBody() throws MalformedRecordException {
    var body = SIGNER.sign(EDGE1, FABRIC, VERSION, ENDPOINT).body();
    var forged = new ArrayList<Bytes>();
    SignedEnvelope.parse(SignedEnvelope.sign(SIGNER, body))
        .open((_, signed, signature) -> forged.add(RecordCodec.record(signed, signature)));

    assertThat(forged).hasSize(1);
    assertThatThrownBy(() -> SignedRecord.parse(forged.getFirst()))
        .isInstanceOf(MalformedRecordException.class);
  }

  @Test
  void messageRejectsSignatureOfRecord() throws MalformedRecordException {
    var record = SIGNER.sign(EDGE1, FABRIC, VERSION, ENDPOINT);
    var datagram =
        GossipCodec.encode(
            new GossipCodec.Datagram(SIGNER.key(), record.signature(), record.body()));

    assertThat(SignedEnvelope.parse(datagram).open(verifier)).isNull();
  }
}
