// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.replication.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.model.Bytes;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordType;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.Scope;
import io.selvedge.model.Subject;
import io.selvedge.replication.gossip.SignedDatagram;
import io.selvedge.replication.index.RecordSet;
import io.selvedge.testing.TestKeys;
import io.selvedge.wire.GossipMessage;
import io.selvedge.wire.MalformedRecord;
import io.selvedge.wire.RecordCodec;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SignedRecordTest {
    private static final RecordSigner SIGNER = TestKeys.signer(1);
    private static final Subject EDGE1 = new Subject("beijing", "edge1");
    private static final Scope FABRIC = new Scope.Fabric();
    private static final RecordVersion VERSION = new RecordVersion(0, 1);
    private static final Payload ENDPOINT = new Payload.Endpoint(List.of(), 500, "userspace", 1);

    private final RecordVerifier verifier = new RecordVerifier();

    @Test
    void verifiesRecordWithWriterKey() throws MalformedRecord {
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
    void storesUnknownTypeWithoutDecodingIt() throws MalformedRecord {
        var payload = Bytes.ofHex("0a0b0c");
        var record = SIGNER.sign(new RecordType(99), EDGE1, FABRIC, VERSION, payload);

        var read = SignedRecord.parse(record.bytes());

        assertThat(read.bytes()).isEqualTo(record.bytes());
        assertThat(read.decode()).isEmpty();
        assertThat(new RecordSet(List.of(read)).records()).containsExactly(record);
        assertThat(new RecordSet(List.of(read)).decoded()).isEmpty();
    }

    @Test
    void doesNotSignInvalidPayload() {
        var outOfRange = new Payload.Endpoint(List.of(), 0, "userspace", 1);
        var crowd =
                IntStream.range(0, 2_000)
                        .mapToObj(i -> new Subject("beijing", "node" + i))
                        .toList();
        var tooLarge = new Payload.Community("crowd", new TreeSet<>(crowd));

        assertThatThrownBy(() -> SIGNER.sign(EDGE1, FABRIC, VERSION, outOfRange))
                .hasMessageContaining("a value that the wire format does not support");
        assertThatThrownBy(() -> SIGNER.sign(EDGE1, FABRIC, VERSION, tooLarge))
                .hasMessageContaining("the limit is 16384");
    }

    @Test
    void datagramAuthenticatesSender() throws MalformedRecord {
        var message = new GossipMessage.Push(List.of(Bytes.ofHex("01")));
        var bytes = SignedDatagram.sign(SIGNER, message);
        var changed = bytes.toArray();
        changed[changed.length - 1] ^= 1;

        var datagram = SignedDatagram.parse(bytes);

        assertThat(datagram.sender()).isEqualTo(SIGNER.key());
        assertThat(datagram.message(verifier)).isEqualTo(message);
        assertThat(SignedDatagram.parse(Bytes.of(changed)).message(verifier)).isNull();
    }

    private boolean verifies(byte[] bytes) {
        try {
            return verifier.test(SignedRecord.parse(Bytes.of(bytes)));
        } catch (MalformedRecord malformed) {
            return false;
        }
    }

    @Test
    void datagramSignatureIsInvalidForRecord() throws MalformedRecord {
        var body = SIGNER.sign(EDGE1, FABRIC, VERSION, ENDPOINT).body();
        var datagram = SignedDatagram.sign(SIGNER, new GossipMessage.Push(List.of(body)));

        assertThat(RecordCodec.record(body, Bytes.of(new byte[64]))).isNotEqualTo(datagram);
        assertThat(verifies(datagram.toArray())).isFalse();
    }
}
