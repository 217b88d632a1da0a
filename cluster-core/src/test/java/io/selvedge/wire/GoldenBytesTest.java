// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordHeader;
import io.selvedge.model.RecordSubjectId;
import io.selvedge.model.RecordVersion;
import io.selvedge.model.ReplicationScope;
import io.selvedge.model.Report;
import io.selvedge.replication.gossip.GossipDatagram;
import io.selvedge.replication.record.DecodedRecord;
import io.selvedge.replication.record.RecordSigner;
import io.selvedge.replication.record.RecordVerifier;
import io.selvedge.replication.record.SignedEnvelope;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.testing.TestKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares the encoding of every record type and message with golden files, so that no format
 * changes by accident. Run with {@code -Dselvedge.golden.write=true} to create missing files.
 * {@code FrozenFieldsTest} fails if the file of a released format is created again with other
 * content.
 */
class GoldenBytesTest {

  private static final RecordSigner SIGNER = TestKeys.signer(1);

  static List<Payload> payloads() {
    return WireExamples.payloads();
  }

  static Stream<GossipMessage> messages() {
    return WireExamples.messages();
  }

  static Stream<Report> reports() {
    return WireExamples.reports();
  }

  static Stream<ReportMessage> reportMessages() {
    return WireExamples.reportMessages();
  }

  @ParameterizedTest
  @MethodSource("payloads")
  void recordsMatchGoldenBytes(Payload payload) throws IOException, MalformedRecordException {
    var scope = new ReplicationScope.OfNode(WireExamples.EDGE1);
    var version = new RecordVersion(1, 42);

    var record = SIGNER.sign(WireExamples.EDGE1, scope, version, payload);

    var type = payload.getClass().getSimpleName();
    var golden = golden(type, record.bytes());
    assertThat(record.bytes()).isEqualTo(golden);
    var read = SignedRecord.parse(golden);
    assertThat(new RecordVerifier().test(read)).isTrue();
    assertThat(read.decode()).contains(new DecodedRecord(record.header(), payload));
  }

  @Test
  void backboneAndPublicationFieldsMatchGoldenBytes() throws IOException, MalformedRecordException {
    var payload = WireExamples.grant(List.of(RecordSubjectId.parse("beijing/far")));
    var scope = new ReplicationScope.OfNode(WireExamples.EDGE1);
    var header =
        new RecordHeader(
            payload.type(), WireExamples.EDGE1, SIGNER.key(), scope, new RecordVersion(1, 42), 7);

    var record = SIGNER.sign(header, payload);

    var golden = golden("NodeGrantOfBackbone", record.bytes());
    assertThat(record.bytes()).isEqualTo(golden);
    assertThat(SignedRecord.parse(golden).decode()).contains(new DecodedRecord(header, payload));
  }

  @ParameterizedTest
  @MethodSource("messages")
  void gossipMessagesMatchGoldenBytes(GossipMessage message)
      throws IOException, MalformedRecordException {
    var golden = golden(message.getClass().getSimpleName(), GossipCodec.encode(message));

    assertThat(GossipCodec.encode(message)).isEqualTo(golden);
    assertThat(GossipCodec.decode(golden)).isEqualTo(message);
    assertThat(GossipCodec.looksLikeSummary(golden))
        .isEqualTo(message instanceof GossipMessage.Summary);
    assertThat(GossipCodec.size(message)).isEqualTo(golden.size());
  }

  @ParameterizedTest
  @MethodSource("reports")
  void reportsMatchGoldenBytes(Report report) throws IOException, MalformedRecordException {
    var reported = WireExamples.reported(report);

    var golden = golden("Report" + report.getClass().getSimpleName(), ReportCodec.encode(reported));

    assertThat(ReportCodec.encode(reported)).isEqualTo(golden);
    assertThat(ReportCodec.decode(golden)).isEqualTo(reported);
  }

  @ParameterizedTest
  @MethodSource("reportMessages")
  void reportMessagesMatchGoldenBytes(ReportMessage message)
      throws IOException, MalformedRecordException {
    var name = "Report" + message.getClass().getSimpleName();

    var golden = golden(name, ReportMessageCodec.encode(message));

    assertThat(ReportMessageCodec.encode(message)).isEqualTo(golden);
    assertThat(ReportMessageCodec.decode(golden)).isEqualTo(message);
  }

  @Test
  void policyContentMatchesGoldenBytes() throws IOException, MalformedRecordException {
    var content = WireExamples.policyContent();
    var encoded = Bytes.of(PolicyRecordCodec.encode(content));
    var golden = golden("PolicyContent", encoded);

    assertThat(encoded).isEqualTo(golden);
    assertThat(PolicyRecordCodec.decode(golden.toArray())).isEqualTo(content);
  }

  @Test
  void reportDatagramMatchesGoldenBytes() throws IOException, MalformedRecordException {
    var body = Bytes.ofHex("0102");
    var datagram = SignedEnvelope.sign(SIGNER, body);
    var golden = golden("Datagram-REPORTS", datagram);

    assertThat(datagram).isEqualTo(golden);
    assertThat(SignedEnvelope.parse(golden).open(new RecordVerifier())).isEqualTo(body);
  }

  @Test
  void gossipDatagramMatchesGoldenBytes() throws IOException, MalformedRecordException {
    var receiver = TestKeys.signer(42);
    var message = new GossipMessage.RelayFallbackNotice();
    var datagram = GossipDatagram.seal(SIGNER, receiver.key(), message);
    var golden = golden("Datagram-GOSSIP", datagram);

    assertThat(datagram).isEqualTo(golden);
    assertThat(GossipDatagram.open(receiver, SIGNER.key(), golden)).isEqualTo(message);
  }

  @Test
  void everyRecordAndMessageTypeHasExample() {
    assertThat(payloads().stream().<Class<?>>map(Payload::getClass))
        .containsExactlyInAnyOrder(Payload.class.getPermittedSubclasses());
    assertThat(messages().<Class<?>>map(GossipMessage::getClass))
        .containsExactlyInAnyOrder(GossipMessage.class.getPermittedSubclasses());
  }

  @Test
  void everyReportTypeHasExample() {
    var examples = WireExamples.reports().<Class<?>>map(Report::getClass);
    assertThat(examples)
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(Report.class.getPermittedSubclasses())
                .filter(kind -> kind != Report.Unknown.class)
                .toList());
  }

  private static Bytes golden(String name, Bytes actual) throws IOException {
    var file = Path.of("src/test/resources/wire/v1", name + ".hex");
    if (Boolean.getBoolean("selvedge.golden.write") && Files.notExists(file)) {
      Files.writeString(file, actual.hex() + "\n", US_ASCII);
    }
    return Bytes.ofHex(Files.readString(file, US_ASCII).strip());
  }
}
