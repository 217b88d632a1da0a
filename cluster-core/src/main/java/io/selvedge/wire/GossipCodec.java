// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import static io.selvedge.wire.ProtobufFieldConverter.byteString;
import static io.selvedge.wire.ProtobufFieldConverter.bytes;
import static io.selvedge.wire.ProtobufFieldConverter.count;
import static io.selvedge.wire.ProtobufFieldConverter.list;
import static io.selvedge.wire.ProtobufFieldConverter.number;
import static io.selvedge.wire.ProtobufFieldConverter.parsed;
import static io.selvedge.wire.ProtobufFieldConverter.recordKey;
import static io.selvedge.wire.ProtobufFieldConverter.scope;

import com.google.protobuf.ByteString;
import io.selvedge.model.Bytes;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.RecordVersion;
import io.selvedge.wire.proto.AgreedProto;
import io.selvedge.wire.proto.BucketsProto;
import io.selvedge.wire.proto.DatagramProto;
import io.selvedge.wire.proto.DetourProto;
import io.selvedge.wire.proto.DigestsProto;
import io.selvedge.wire.proto.GossipProto;
import io.selvedge.wire.proto.InterestsProto;
import io.selvedge.wire.proto.ListedRecordProto;
import io.selvedge.wire.proto.ListingProto;
import io.selvedge.wire.proto.PullProto;
import io.selvedge.wire.proto.PushProto;
import io.selvedge.wire.proto.ScopeDigestProto;
import io.selvedge.wire.proto.SummaryProto;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes gossip messages and their datagrams. The records in a push message stay
 * encoded.
 */
public final class GossipCodec {
  private GossipCodec() {}

  /** The fields of a parsed datagram whose signature is not yet verified. */
  public record Datagram(RecordPublicKey sender, Bytes signature, Bytes body) {}

  public static Bytes encode(GossipMessage message) {
    return Bytes.of(proto(message).toByteArray());
  }

  /** Returns the encoded size of a message in bytes, without encoding it. */
  public static int size(GossipMessage message) {
    return GossipMessageSizeCalculator.of(message);
  }

  /**
   * Returns whether an encoded message appears to be a summary, based on the protobuf tag in its
   * first byte.
   */
  public static boolean looksLikeSummary(Bytes message) {
    return message.size() > 0 && message.toArray()[0] >> 3 == GossipProto.SUMMARY_FIELD_NUMBER;
  }

  public static GossipMessage decode(Bytes bytes) throws MalformedRecordException {
    var proto = parsed("gossip", GossipProto.parser(), bytes.toArray());
    return switch (proto.getMessageCase()) {
      case SUMMARY -> summary(proto.getSummary());
      case AGREED ->
          new GossipMessage.SummaryMatched(
              hash("agreed.digest", proto.getAgreed().getDigest()),
              proto.getAgreed().getHasCloud());
      case INTERESTS -> interests(proto.getInterests());
      case BUCKETS -> buckets(proto.getBuckets());
      case DIGESTS -> digests(proto.getDigests());
      case LISTING -> listing(proto.getListing());
      case PUSH ->
          new GossipMessage.Push(
              proto.getPush().getRecordsList().stream()
                  .map(ProtobufFieldConverter::bytes)
                  .toList());
      case PULL -> pull(proto.getPull());
      case DETOUR -> new GossipMessage.RelayFallbackNotice();
      case MESSAGE_NOT_SET -> throw new MalformedRecordException("gossip", "unknown message type");
    };
  }

  public static Bytes encode(Datagram datagram) {
    return Bytes.of(
        DatagramProto.newBuilder()
            .setSender(byteString(datagram.sender()))
            .setSignature(byteString(datagram.signature()))
            .setBody(byteString(datagram.body()))
            .build()
            .toByteArray());
  }

  public static Datagram decodeDatagram(Bytes bytes) throws MalformedRecordException {
    var proto = parsed("datagram", DatagramProto.parser(), bytes.toArray());
    return new Datagram(
        recordKey("datagram.sender", proto.getSender()),
        bytes("datagram.signature", proto.getSignature(), RecordCodec.SIGNATURE_SIZE),
        bytes(proto.getBody()));
  }

  private static GossipProto proto(GossipMessage message) {
    var proto = GossipProto.newBuilder();
    return switch (message) {
      case GossipMessage.Summary summary -> proto.setSummary(summary(summary)).build();
      case GossipMessage.SummaryMatched(var digest, var hasCloud) ->
          proto
              .setAgreed(
                  AgreedProto.newBuilder().setDigest(byteString(digest)).setHasCloud(hasCloud))
              .build();
      case GossipMessage.ReplicatedScopeList interests ->
          proto.setInterests(interests(interests)).build();
      case GossipMessage.BucketDigests buckets -> proto.setBuckets(buckets(buckets)).build();
      case GossipMessage.ScopeDigests digests -> proto.setDigests(digests(digests)).build();
      case GossipMessage.VersionListing listing -> proto.setListing(listing(listing)).build();
      case GossipMessage.Push(var records) ->
          proto
              .setPush(
                  PushProto.newBuilder()
                      .addAllRecords(
                          records.stream().map(ProtobufFieldConverter::byteString).toList()))
              .build();
      case GossipMessage.RelayFallbackNotice _ ->
          proto.setDetour(DetourProto.getDefaultInstance()).build();
      case GossipMessage.Pull(var scope, var slots) ->
          proto
              .setPull(
                  PullProto.newBuilder()
                      .setScope(scope.toString())
                      .addAllSlots(slots.stream().map(ProtobufFieldConverter::byteString).toList()))
              .build();
    };
  }

  private static SummaryProto summary(GossipMessage.Summary summary) {
    return SummaryProto.newBuilder()
        .setInterests(byteString(summary.interests()))
        .setKnown(byteString(summary.known()))
        .setDigest(byteString(summary.digest()))
        .setHasCloud(summary.hasCloud())
        .build();
  }

  private static GossipMessage summary(SummaryProto proto) throws MalformedRecordException {
    var known = bound("summary.known", proto.getKnown(), GossipMessage.SHORT_SIZE);
    return new GossipMessage.Summary(
        bytes("summary.interests", proto.getInterests(), GossipMessage.SHORT_SIZE),
        known == null ? Bytes.EMPTY : known,
        hash("summary.digest", proto.getDigest()),
        proto.getHasCloud());
  }

  private static InterestsProto interests(GossipMessage.ReplicatedScopeList interests) {
    return InterestsProto.newBuilder()
        .setAll(interests.all())
        .setWhole(byteString(interests.whole()))
        .setAfter(bound(interests.after()))
        .setUpTo(bound(interests.upTo()))
        .setHashes(byteString(interests.hashes()))
        .build();
  }

  private static GossipMessage interests(InterestsProto proto) throws MalformedRecordException {
    return new GossipMessage.ReplicatedScopeList(
        proto.getAll(),
        bytes("interests.whole", proto.getWhole(), GossipMessage.SHORT_SIZE),
        bound("interests.after", proto.getAfter(), GossipMessage.SHORT_SIZE),
        bound("interests.up_to", proto.getUpTo(), GossipMessage.SHORT_SIZE),
        packed("interests.hashes", proto.getHashes()));
  }

  private static BucketsProto buckets(GossipMessage.BucketDigests buckets) {
    var scope = buckets.scope();
    return BucketsProto.newBuilder()
        .setScope(scope == null ? "" : scope.toString())
        .setBits(buckets.bits())
        .setFirst(buckets.first())
        .setDigests(byteString(buckets.digests()))
        .build();
  }

  private static GossipMessage buckets(BucketsProto proto) throws MalformedRecordException {
    int bits = number("buckets.bits", proto.getBits(), 0, GossipMessage.BucketDigests.BITS_MAX);
    var digests = packed("buckets.digests", proto.getDigests());
    int last = (1 << bits) - digests.size() / GossipMessage.SHORT_SIZE;
    return new GossipMessage.BucketDigests(
        proto.getScope().isEmpty() ? null : scope("buckets.scope", proto.getScope()),
        bits,
        number("buckets.first", proto.getFirst(), 0, last),
        digests);
  }

  private static DigestsProto digests(GossipMessage.ScopeDigests digests) {
    var proto =
        DigestsProto.newBuilder().setAfter(bound(digests.after())).setUpTo(bound(digests.upTo()));
    for (var each : digests.scopes()) {
      proto.addScopes(
          ScopeDigestProto.newBuilder()
              .setScope(each.scope().toString())
              .setDigest(byteString(each.digest())));
    }
    return proto.build();
  }

  private static GossipMessage digests(DigestsProto proto) throws MalformedRecordException {
    return new GossipMessage.ScopeDigests(
        bound("digests.after", proto.getAfter(), GossipMessage.SHORT_SIZE),
        bound("digests.up_to", proto.getUpTo(), GossipMessage.SHORT_SIZE),
        list("digests.scopes", proto.getScopesList(), GossipCodec::scopeDigest));
  }

  private static GossipMessage.ScopeDigest scopeDigest(String field, ScopeDigestProto proto)
      throws MalformedRecordException {
    return new GossipMessage.ScopeDigest(
        scope(field + ".scope", proto.getScope()), hash(field + ".digest", proto.getDigest()));
  }

  private static ListingProto listing(GossipMessage.VersionListing listing) {
    var proto =
        ListingProto.newBuilder()
            .setScope(listing.scope().toString())
            .setAfter(bound(listing.after()))
            .setUpTo(bound(listing.upTo()));
    for (var listed : listing.records()) {
      proto.addRecords(
          ListedRecordProto.newBuilder()
              .setSlot(byteString(listed.slot()))
              .setEpoch(listed.version().epoch())
              .setSequence(listed.version().sequence())
              .setHash(byteString(listed.hash())));
    }
    return proto.build();
  }

  private static GossipMessage listing(ListingProto proto) throws MalformedRecordException {
    return new GossipMessage.VersionListing(
        scope("listing.scope", proto.getScope()),
        bound("listing.after", proto.getAfter(), GossipMessage.HASH_SIZE),
        bound("listing.up_to", proto.getUpTo(), GossipMessage.HASH_SIZE),
        list("listing.records", proto.getRecordsList(), GossipCodec::listed));
  }

  private static GossipMessage.ListedRecord listed(String field, ListedRecordProto proto)
      throws MalformedRecordException {
    return new GossipMessage.ListedRecord(
        hash(field + ".slot", proto.getSlot()),
        new RecordVersion(
            count(field + ".epoch", proto.getEpoch()),
            count(field + ".sequence", proto.getSequence())),
        hash(field + ".hash", proto.getHash()));
  }

  private static GossipMessage pull(PullProto proto) throws MalformedRecordException {
    return new GossipMessage.Pull(
        scope("pull.scope", proto.getScope()),
        list("pull.slots", proto.getSlotsList(), GossipCodec::hash));
  }

  private static Bytes hash(String field, ByteString value) throws MalformedRecordException {
    return bytes(field, value, GossipMessage.HASH_SIZE);
  }

  private static Bytes packed(String field, ByteString value) throws MalformedRecordException {
    if (value.size() % GossipMessage.SHORT_SIZE != 0) {
      throw new MalformedRecordException(
          field, "has an invalid length of %d bytes".formatted(value.size()));
    }
    return bytes(value);
  }

  private static ByteString bound(@Nullable Bytes hash) {
    return hash == null ? ByteString.EMPTY : byteString(hash);
  }

  private static @Nullable Bytes bound(String field, ByteString value, int size)
      throws MalformedRecordException {
    return value.isEmpty() ? null : bytes(field, value, size);
  }
}
