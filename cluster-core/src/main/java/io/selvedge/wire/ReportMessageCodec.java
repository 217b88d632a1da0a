// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import static io.selvedge.wire.ProtobufFieldConverter.byteString;
import static io.selvedge.wire.ProtobufFieldConverter.bytes;
import static io.selvedge.wire.ProtobufFieldConverter.checked;
import static io.selvedge.wire.ProtobufFieldConverter.count;
import static io.selvedge.wire.ProtobufFieldConverter.list;
import static io.selvedge.wire.ProtobufFieldConverter.parsed;
import static io.selvedge.wire.ProtobufFieldConverter.recordKey;

import com.google.protobuf.ByteString;
import io.selvedge.model.Bytes;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.wire.proto.AckProto;
import io.selvedge.wire.proto.BatchProto;
import io.selvedge.wire.proto.HelloProto;
import io.selvedge.wire.proto.ReportMessageProto;
import io.selvedge.wire.proto.WelcomeProto;

/** Encodes and decodes the report messages that nodes and gateways exchange. */
public final class ReportMessageCodec {
  /**
   * The maximum framing overhead of a report batch in bytes. Each report in the batch adds {@link
   * #REPORT_OVERHEAD} bytes.
   */
  public static final int BATCH_OVERHEAD = 40;

  public static final int REPORT_OVERHEAD = 3;

  private ReportMessageCodec() {}

  public static Bytes encode(ReportMessage message) {
    return Bytes.of(proto(message).toByteArray());
  }

  public static ReportMessage decode(Bytes bytes) throws MalformedRecordException {
    var proto = parsed("report", ReportMessageProto.parser(), bytes.toArray());
    return switch (proto.getMessageCase()) {
      case HELLO -> hello(proto.getHello());
      case BATCH -> batch(proto.getBatch());
      case WELCOME -> welcome(proto.getWelcome());
      case ACK -> ack(proto.getAck());
      case MESSAGE_NOT_SET -> throw new MalformedRecordException("report", "unknown message type");
    };
  }

  private static ReportMessageProto proto(ReportMessage message) {
    var proto = ReportMessageProto.newBuilder();
    switch (message) {
      case ReportMessage.OpenEpoch(long nonce, long previousEpoch) ->
          proto.setHello(HelloProto.newBuilder().setNonce(nonce).setPreviousEpoch(previousEpoch));
      case ReportMessage.Batch(long epoch, long base, long first, var reports) -> {
        var batch = BatchProto.newBuilder().setEpoch(epoch).setBase(base).setFirst(first);
        reports.forEach(report -> batch.addReports(byteString(ReportCodec.encode(report))));
        proto.setBatch(batch);
      }
      case ReportMessage.EpochOpened welcome ->
          proto.setWelcome(
              WelcomeProto.newBuilder()
                  .setNode(byteString(welcome.node()))
                  .setNonce(welcome.nonce())
                  .setEpoch(welcome.epoch())
                  .setPreviousUpTo(welcome.previousUpTo())
                  .setFirst(welcome.first())
                  .setNow(ReportCodec.hlc(welcome.now())));
      case ReportMessage.Ack(var node, long epoch, long upTo, var now) ->
          proto.setAck(
              AckProto.newBuilder()
                  .setNode(byteString(node))
                  .setEpoch(epoch)
                  .setUpTo(upTo)
                  .setNow(ReportCodec.hlc(now)));
    }
    return proto.build();
  }

  private static ReportMessage hello(HelloProto proto) throws MalformedRecordException {
    return new ReportMessage.OpenEpoch(
        proto.getNonce(), count("hello.previous_epoch", proto.getPreviousEpoch()));
  }

  private static ReportMessage batch(BatchProto proto) throws MalformedRecordException {
    var reports = list("batch.reports", proto.getReportsList(), ReportMessageCodec::reported);
    return checked(
        "batch",
        () ->
            new ReportMessage.Batch(proto.getEpoch(), proto.getBase(), proto.getFirst(), reports));
  }

  private static TimestampedAuditReport reported(String field, ByteString bytes)
      throws MalformedRecordException {
    return ReportCodec.decode(bytes(bytes));
  }

  private static ReportMessage welcome(WelcomeProto proto) throws MalformedRecordException {
    return new ReportMessage.EpochOpened(
        recordKey("welcome.node", proto.getNode()),
        proto.getNonce(),
        count("welcome.epoch", proto.getEpoch()),
        count("welcome.previous_up_to", proto.getPreviousUpTo()),
        proto.getFirst(),
        ReportCodec.hlc("welcome.now", proto.getNow()));
  }

  private static ReportMessage ack(AckProto proto) throws MalformedRecordException {
    return new ReportMessage.Ack(
        recordKey("ack.node", proto.getNode()),
        count("ack.epoch", proto.getEpoch()),
        count("ack.up_to", proto.getUpTo()),
        ReportCodec.hlc("ack.now", proto.getNow()));
  }
}
