// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import static io.selvedge.wire.ProtobufFieldConverter.addresses;
import static io.selvedge.wire.ProtobufFieldConverter.byteString;
import static io.selvedge.wire.ProtobufFieldConverter.bytes;
import static io.selvedge.wire.ProtobufFieldConverter.checked;
import static io.selvedge.wire.ProtobufFieldConverter.name;
import static io.selvedge.wire.ProtobufFieldConverter.optionalPort;
import static io.selvedge.wire.ProtobufFieldConverter.set;

import io.selvedge.model.ExportedEdge;
import io.selvedge.model.IkeKey;
import io.selvedge.model.Payload;
import io.selvedge.model.RemoteEdgeTunnels;
import io.selvedge.model.TextFormatting;
import io.selvedge.wire.proto.ExportedEdgeProto;
import io.selvedge.wire.proto.RemoteEdgeTunnelsProto;

/** Encodes and decodes the record payloads for direct tunnels between clusters. */
final class RemoteClusterEdgeRecordCodec {
  private RemoteClusterEdgeRecordCodec() {}

  static ExportedEdgeProto edge(ExportedEdge edge) {
    var proto =
        ExportedEdgeProto.newBuilder()
            .setName(edge.name())
            .addAllPublicAddresses(addresses(edge.publicAddresses()))
            .setPublicPort(edge.publicPort());
    if (edge.ikeKey() != null) {
      proto.setIkeKey(byteString(edge.ikeKey()));
    }
    if (edge.mapping() != null) {
      proto.setMapping(PayloadCodec.mapping(edge.mapping()));
    }
    return proto.build();
  }

  static Payload edge(ExportedEdgeProto proto) throws MalformedRecordException {
    var name = name("edge.name", proto.getName());
    var addresses = addresses("edge.public_addresses", proto.getPublicAddressesList());
    int port = optionalPort("edge.public_port", proto.getPublicPort());
    var mapping = proto.hasMapping() ? PayloadCodec.mapping(proto.getMapping()) : null;
    var key = bytes(proto.getIkeKey());
    return checked(
        "edge",
        () ->
            new ExportedEdge(
                name, key.size() == 0 ? null : new IkeKey(key), addresses, port, mapping));
  }

  static RemoteEdgeTunnelsProto tunnels(RemoteEdgeTunnels tunnels) {
    return RemoteEdgeTunnelsProto.newBuilder()
        .addAllDirect(TextFormatting.of(tunnels.direct()))
        .build();
  }

  static Payload tunnels(RemoteEdgeTunnelsProto proto) throws MalformedRecordException {
    return new RemoteEdgeTunnels(
        set("tunnels.direct", proto.getDirectList(), ProtobufFieldConverter::subject));
  }
}
