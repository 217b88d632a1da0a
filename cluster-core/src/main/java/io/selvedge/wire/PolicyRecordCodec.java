// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import static io.selvedge.wire.ProtobufFieldConverter.addresses;
import static io.selvedge.wire.ProtobufFieldConverter.alternating;
import static io.selvedge.wire.ProtobufFieldConverter.byteString;
import static io.selvedge.wire.ProtobufFieldConverter.bytes;
import static io.selvedge.wire.ProtobufFieldConverter.count;
import static io.selvedge.wire.ProtobufFieldConverter.name;
import static io.selvedge.wire.ProtobufFieldConverter.number;
import static io.selvedge.wire.ProtobufFieldConverter.optionalPort;
import static io.selvedge.wire.ProtobufFieldConverter.parsed;
import static io.selvedge.wire.ProtobufFieldConverter.stringMap;
import static io.selvedge.wire.ProtobufFieldConverter.text;

import io.selvedge.model.NetworkPolicy;
import io.selvedge.model.NodePods;
import io.selvedge.model.Payload;
import io.selvedge.model.PodAddresses;
import io.selvedge.model.PodIdentity;
import io.selvedge.model.PolicySnapshotBucket;
import io.selvedge.model.PolicySnapshotIndex;
import io.selvedge.wire.proto.NamedPortProto;
import io.selvedge.wire.proto.NamespaceProto;
import io.selvedge.wire.proto.NodePodsProto;
import io.selvedge.wire.proto.PodAddressProto;
import io.selvedge.wire.proto.PodAddressesProto;
import io.selvedge.wire.proto.PodIdentityProto;
import io.selvedge.wire.proto.PolicyBucketProto;
import io.selvedge.wire.proto.PolicyContentProto;
import io.selvedge.wire.proto.PolicyIndexProto;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Encodes and decodes the records for network policies. Equal values have equal encodings. Decoded
 * labels and namespaces are interned, because thousands of pods repeat them.
 */
public final class PolicyRecordCodec {
  private PolicyRecordCodec() {}

  /** Encodes the content of a bucket. Empty content has an empty encoding. */
  public static byte[] encode(PolicySnapshotBucket.Content content) {
    var proto = PolicyContentProto.newBuilder();
    new TreeMap<>(content.policies())
        .values()
        .forEach(policy -> proto.addPolicies(NetworkPolicyCodec.policy(policy)));
    new TreeMap<>(content.namespaces())
        .forEach((name, labels) ->
            proto.addNamespaces(
                NamespaceProto.newBuilder().setName(name).addAllLabels(alternating(labels))));
    new TreeMap<>(content.pods()).values().forEach(pod -> proto.addPods(pod(pod)));
    return proto
        .addAllNamespacesWithPolicies(new TreeSet<>(content.withPolicies()))
        .build()
        .toByteArray();
  }

  /** Decodes the concatenated data of a bucket's parts. */
  public static PolicySnapshotBucket.Content decode(byte[] content)
      throws MalformedRecordException {
    var proto = parsed("bucket.data", PolicyContentProto.parser(), content);
    var policies = new HashMap<String, NetworkPolicy>();
    for (var each : proto.getPoliciesList()) {
      var policy = NetworkPolicyCodec.policy(each);
      policies.put(policy.id(), policy);
    }
    var namespaces = new HashMap<String, SortedMap<String, String>>();
    for (var each : proto.getNamespacesList()) {
      namespaces.put(
          each.getName().intern(),
          Collections.unmodifiableSortedMap(stringMap("namespace.labels", each.getLabelsList())));
    }
    return new PolicySnapshotBucket.Content(
        policies,
        namespaces,
        pods(proto.getPodsList()),
        Set.copyOf(proto.getNamespacesWithPoliciesList()));
  }

  /** Returns an upper bound of the bytes that a pod adds to a record. */
  public static int size(PodIdentity pod) {
    return pod(pod).getSerializedSize() + 4;
  }

  /** Returns an upper bound of the bytes that an entry adds to a record. */
  public static int size(PodAddresses.Entry entry) {
    return entry(entry).getSerializedSize() + 4;
  }

  /** Returns whether other nodes can decode the entry. */
  public static boolean isEncodable(PodAddresses.Entry entry) {
    var single = new PodAddresses(List.of(entry));
    try {
      return single.equals(RecordCodec.payload(single.type(), RecordCodec.payload(single)));
    } catch (MalformedRecordException malformed) {
      return false;
    }
  }

  static PolicyIndexProto index(PolicySnapshotIndex index) {
    return PolicyIndexProto.newBuilder()
        .setNamespace(index.namespace())
        .setEnabled(index.enabled())
        .setListsAllPods(index.listsAllPods())
        .setPublishedAt(index.publishedAt())
        .setDigest(byteString(index.digest()))
        .build();
  }

  static Payload index(PolicyIndexProto proto) throws MalformedRecordException {
    return new PolicySnapshotIndex(
        text("index.namespace", proto.getNamespace()),
        proto.getEnabled(),
        proto.getListsAllPods(),
        count("index.published_at", proto.getPublishedAt()),
        bytes("index.digest", proto.getDigest(), PolicySnapshotIndex.DIGEST_SIZE));
  }

  static PolicyBucketProto bucket(PolicySnapshotBucket bucket) {
    return PolicyBucketProto.newBuilder()
        .setNamespace(bucket.namespace())
        .setBucket(bucket.bucket())
        .setPart(bucket.part())
        .setData(byteString(bucket.data()))
        .build();
  }

  static Payload bucket(PolicyBucketProto proto) throws MalformedRecordException {
    return new PolicySnapshotBucket(
        text("bucket.namespace", proto.getNamespace()),
        number("bucket.bucket", proto.getBucket(), 0, PolicySnapshotBucket.COUNT - 1),
        number("bucket.part", proto.getPart(), 0, 0xffff),
        bytes(proto.getData()));
  }

  static NodePodsProto nodePods(NodePods pods) {
    return NodePodsProto.newBuilder()
        .addAllPods(pods.pods().values().stream().map(PolicyRecordCodec::pod).toList())
        .setPart(pods.part())
        .setParts(pods.parts())
        .build();
  }

  static Payload nodePods(NodePodsProto proto) throws MalformedRecordException {
    return new NodePods(
        pods(proto.getPodsList()),
        number("pods.part", proto.getPart(), 0, NodePods.MAX_PARTS - 1),
        number("pods.parts", proto.getParts(), 0, NodePods.MAX_PARTS));
  }

  static PodAddressesProto podAddresses(PodAddresses addresses) {
    return PodAddressesProto.newBuilder()
        .addAllEntries(addresses.entries().stream().map(PolicyRecordCodec::entry).toList())
        .setPart(addresses.part())
        .setParts(addresses.parts())
        .setWithdrawn(addresses.withdrawn())
        .build();
  }

  static Payload podAddresses(PodAddressesProto proto) throws MalformedRecordException {
    var entries = new ArrayList<PodAddresses.Entry>();
    for (var each : proto.getEntriesList()) {
      entries.add(
          new PodAddresses.Entry(
              name("addresses.pod", each.getPod()),
              text("addresses.uid", each.getUid()),
              addresses("addresses.addresses", each.getAddressesList())));
    }
    int parts = number("addresses.parts", proto.getParts(), 1, PodAddresses.MAX_PARTS);
    int part = number("addresses.part", proto.getPart(), 0, parts - 1);
    return new PodAddresses(entries, part, parts, proto.getWithdrawn());
  }

  private static PodAddressProto entry(PodAddresses.Entry entry) {
    return PodAddressProto.newBuilder()
        .setPod(entry.pod())
        .setUid(entry.uid())
        .addAllAddresses(addresses(entry.addresses()))
        .build();
  }

  private static PodIdentityProto pod(PodIdentity pod) {
    var proto =
        PodIdentityProto.newBuilder()
            .setNamespace(pod.namespace())
            .setName(pod.name())
            .setUid(pod.uid())
            .addAllLabels(alternating(pod.labels()))
            .addAllAddresses(addresses(pod.addresses()));
    for (var port : pod.ports()) {
      proto.addPorts(
          NamedPortProto.newBuilder()
              .setName(port.name())
              .setProtocol(NetworkPolicyCodec.number(port.protocol()))
              .setPort(port.port()));
    }
    return proto.build();
  }

  private static SortedMap<String, PodIdentity> pods(List<PodIdentityProto> protos)
      throws MalformedRecordException {
    var pods = new TreeMap<String, PodIdentity>();
    for (var proto : protos) {
      var ports = new ArrayList<PodIdentity.NamedPort>();
      for (var port : proto.getPortsList()) {
        var protocol = NetworkPolicyCodec.protocol(port.getProtocol());
        int number = optionalPort("pod.ports.port", port.getPort());
        if (protocol != null) {
          ports.add(new PodIdentity.NamedPort(port.getName().intern(), protocol, number));
        }
      }
      var pod =
          new PodIdentity(
              proto.getNamespace().intern(),
              proto.getName(),
              proto.getUid(),
              stringMap("pod.labels", proto.getLabelsList()),
              ports,
              addresses("pod.addresses", proto.getAddressesList()));
      pods.put(pod.id(), pod);
    }
    return pods;
  }
}
