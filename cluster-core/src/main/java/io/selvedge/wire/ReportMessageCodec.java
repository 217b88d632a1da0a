// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.TimestampedReport;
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
    try {
      var proto = ReportMessageProto.parseFrom(bytes.toArray());
      return switch (proto.getMessageCase()) {
        case HELLO -> hello(proto.getHello());
        case BATCH -> batch(proto.getBatch());
        case WELCOME -> welcome(proto.getWelcome());
        case ACK -> ack(proto.getAck());
        case MESSAGE_NOT_SET ->
            throw new MalformedRecordException("report", "unknown message type");
      };
    } catch (InvalidProtocolBufferException notProtobuf) {
      throw new MalformedRecordException("report", notProtobuf);
    }
  }

  private static ReportMessageProto proto(ReportMessage message) {
    var proto = ReportMessageProto.newBuilder();
    switch (message) {
      case ReportMessage.OpenEpoch(long nonce, long previousEpoch) ->
          proto.setHello(HelloProto.newBuilder().setNonce(nonce).setPreviousEpoch(previousEpoch));
      case ReportMessage.Batch(long epoch, long base, long first, var reports) -> {
        var batch = BatchProto.newBuilder().setEpoch(epoch).setBase(base).setFirst(first);
        reports.forEach(
            report -> batch.addReports(ProtobufFieldConverter.string(ReportCodec.encode(report))));
        proto.setBatch(batch);
      }
      case ReportMessage.EpochOpened welcome ->
          proto.setWelcome(
              WelcomeProto.newBuilder()
                  .setNode(ProtobufFieldConverter.string(welcome.node().bytes()))
                  .setNonce(welcome.nonce())
                  .setEpoch(welcome.epoch())
                  .setPreviousUpTo(welcome.previousUpTo())
                  .setFirst(welcome.first())
                  .setNow(ReportCodec.hlc(welcome.now())));
      case ReportMessage.Ack(var node, long epoch, long upTo, var now) ->
          proto.setAck(
              AckProto.newBuilder()
                  .setNode(ProtobufFieldConverter.string(node.bytes()))
                  .setEpoch(epoch)
                  .setUpTo(upTo)
                  .setNow(ReportCodec.hlc(now)));
    }
    return proto.build();
  }

  private static ReportMessage hello(HelloProto proto) throws MalformedRecordException {
    return new ReportMessage.OpenEpoch(
        proto.getNonce(),
        ProtobufFieldConverter.count("hello.previous_epoch", proto.getPreviousEpoch()));
  }

  private static ReportMessage batch(BatchProto proto) throws MalformedRecordException {
    var reports =
        ProtobufFieldConverter.list(
            "batch.reports", proto.getReportsList(), ReportMessageCodec::reported);
    return ProtobufFieldConverter.checked(
        "batch",
        () ->
            new ReportMessage.Batch(proto.getEpoch(), proto.getBase(), proto.getFirst(), reports));
  }

  private static TimestampedReport reported(String field, ByteString bytes)
      throws MalformedRecordException {
    return ReportCodec.decode(ProtobufFieldConverter.bytes(bytes));
  }

  private static ReportMessage welcome(WelcomeProto proto) throws MalformedRecordException {
    return new ReportMessage.EpochOpened(
        new RecordPublicKey(ProtobufFieldConverter.bytes("welcome.node", proto.getNode(), 32)),
        proto.getNonce(),
        ProtobufFieldConverter.count("welcome.epoch", proto.getEpoch()),
        ProtobufFieldConverter.count("welcome.previous_up_to", proto.getPreviousUpTo()),
        proto.getFirst(),
        ReportCodec.hlc("welcome.now", proto.getNow()));
  }

  private static ReportMessage ack(AckProto proto) throws MalformedRecordException {
    return new ReportMessage.Ack(
        new RecordPublicKey(ProtobufFieldConverter.bytes("ack.node", proto.getNode(), 32)),
        ProtobufFieldConverter.count("ack.epoch", proto.getEpoch()),
        ProtobufFieldConverter.count("ack.up_to", proto.getUpTo()),
        ReportCodec.hlc("ack.now", proto.getNow()));
  }
}
