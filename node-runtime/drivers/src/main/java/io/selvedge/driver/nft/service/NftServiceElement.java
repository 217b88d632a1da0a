// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft.service;

import io.selvedge.driver.nft.NftElement;
import io.selvedge.driver.nft.NftTableName;
import io.selvedge.driver.nft.Nftables;
import io.selvedge.model.Bytes;
import io.selvedge.model.Cidr;
import io.selvedge.plan.service.ServiceFrontend;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** An element of a set or map in the Service table. */
record NftServiceElement(NftServiceSet set, boolean v6, NftElement element) {
  /**
   * The maximum number of backends per Service frontend, which is also the spacing of backend
   * indexes in the nftables map. A frontend with n backends uses the indexes from {@code n *
   * MAX_BACKENDS}. The rule that picks one of n backends at random therefore finds entries only for
   * frontends with exactly n backends, and can be shared by all of them.
   */
  static final int MAX_BACKENDS = 10_000;

  /**
   * The offset of the backend indexes for clients outside the cluster, which may get other backends
   * at an external address than the node's own clients.
   */
  static final int EXTERNAL_INDEXES = 1_000_000_000;

  /** A property of an address and port in {@link NftServiceSet#FLAGS}. */
  enum Flag {
    /** The address is an external address. */
    EXTERNAL(1),
    /** Connections from outside the cluster have no backend. */
    EXTERNAL_REJECTED(2),
    /** Connections from the node and its pods are served. */
    FROM_NODE(3),
    /** Connections from the node and its pods have no backend. */
    FROM_NODE_REJECTED(4),
    /**
     * Only the clients in {@link NftServiceSet#SOURCES} may connect to the external address, or
     * only the local cluster may connect to the host-network endpoint.
     */
    RESTRICTED(5),
    OTHER_PROXY(6);

    final int number;

    Flag(int number) {
      this.number = number;
    }
  }

  /** Passes all set elements of a frontend to a consumer. */
  static void of(ServiceFrontend frontend, Consumer<NftServiceElement> consumer) {
    var entry = frontend.entry();
    BiConsumer<NftServiceSet, NftElement> add =
        (set, element) ->
            consumer.accept(new NftServiceElement(set, entry.address().isV6(), element));
    if (entry.kind() == ServiceFrontend.Kind.NODE_PORT_EXTERNAL) {
      // External clients use the backends of the NodePort's frontend for tunnel traffic.
      add.accept(NftServiceSet.LOCAL_PORTS, key(port(fields(), entry)));
      return;
    }
    if (entry.kind() == ServiceFrontend.Kind.NODE_PORT) {
      add.accept(NftServiceSet.NODE_PORTS, key(port(fields(), entry)));
    }
    for (var flag : flags(frontend)) {
      add.accept(NftServiceSet.FLAGS, key(number(frontendKey(entry), flag.number)));
    }
    for (var range : Objects.requireNonNullElse(frontend.sources(), List.<Cidr>of())) {
      add.accept(
          NftServiceSet.SOURCES, NftElement.range(bytes(frontendKey(entry)), List.of(range)));
    }
    int backendCount = backendCount(frontend);
    int firstIndex =
        backendCount * MAX_BACKENDS
            + (entry.kind() == ServiceFrontend.Kind.EXTERNAL ? EXTERNAL_INDEXES : 0);
    for (int i = 0; i < backendCount; i++) {
      var backend = frontend.backends().get(i);
      var key = number(address(entry).putInt(entry.port() << Short.SIZE), firstIndex + i);
      var data =
          fields().put(backend.address().bytes().toArray()).putInt(backend.port() << Short.SIZE);
      add.accept(
          NftServiceSet.of(entry.protocol()),
          new NftElement(bytes(key), NftElement.ValueKind.DATA, bytes(data)));
    }
    if (frontend.affinitySeconds() > 0
        && entry.kind() != ServiceFrontend.Kind.NODE_PORT_FROM_TUNNEL
        && entry.kind() != ServiceFrontend.Kind.EXTERNAL_FROM_NODE) {
      add.accept(
          NftServiceSet.AFFINITY, key(number(frontendKey(entry), frontend.affinitySeconds())));
    }
    for (var pod : frontend.hairpins()) {
      var address = pod.bytes().toArray();
      add.accept(NftServiceSet.HAIRPINS, key(frontendKey(entry).put(address).put(address)));
    }
  }

  /** Reads the elements of a set from the kernel. */
  static Stream<NftServiceElement> read(Nftables nftables, NftServiceSet set, boolean v6)
      throws IOException {
    return nftables.elements(NftTableName.SERVICES, set.nftName(v6)).stream()
        .map(each -> new NftServiceElement(set, v6, each));
  }

  /** Groups elements by the name of their set. */
  static Map<String, List<NftElement>> bySet(Collection<NftServiceElement> elements) {
    return elements.stream()
        .collect(
            Collectors.groupingBy(
                each -> each.set.nftName(each.v6),
                Collectors.mapping(NftServiceElement::element, Collectors.toList())));
  }

  private static NftElement key(ByteBuffer fields) {
    return NftElement.of(bytes(fields));
  }

  private static List<Flag> flags(ServiceFrontend frontend) {
    boolean rejected = frontend.backends().isEmpty();
    var flags =
        switch (frontend.entry().kind()) {
          case EXTERNAL ->
              rejected ? List.of(Flag.EXTERNAL, Flag.EXTERNAL_REJECTED) : List.of(Flag.EXTERNAL);
          case EXTERNAL_FROM_NODE ->
              rejected ? List.of(Flag.FROM_NODE, Flag.FROM_NODE_REJECTED) : List.of(Flag.FROM_NODE);
          case OTHER_PROXY -> List.of(Flag.OTHER_PROXY);
          default -> List.<Flag>of();
        };
    return frontend.sources() == null
        ? flags
        : Stream.concat(flags.stream(), Stream.of(Flag.RESTRICTED)).toList();
  }

  /**
   * Returns the number of a frontend's backends that receive connections, which is at most {@link
   * #MAX_BACKENDS}.
   */
  static int backendCount(ServiceFrontend frontend) {
    return Math.min(frontend.backends().size(), MAX_BACKENDS);
  }

  /** Returns this element without its map value, for detecting duplicate keys within a set. */
  NftServiceElement keyOnly() {
    return new NftServiceElement(set, v6, NftElement.of(element.key()));
  }

  private static ByteBuffer frontendKey(ServiceFrontend.MatchKey entry) {
    return port(address(entry), entry);
  }

  /**
   * Encodes the address of a frontend. NodePorts use a placeholder address: all zeros, or all ones
   * for the variant with node-local backends only.
   */
  private static ByteBuffer address(ServiceFrontend.MatchKey entry) {
    var address = entry.address().bytes().toArray();
    switch (entry.kind()) {
      case CLUSTER_IP, HOST_PORT, EXTERNAL, EXTERNAL_FROM_NODE, OTHER_PROXY -> {}
      case NODE_PORT -> Arrays.fill(address, (byte) 0);
      case NODE_PORT_FROM_TUNNEL, NODE_PORT_EXTERNAL -> Arrays.fill(address, (byte) -1);
    }
    return fields().put(address);
  }

  private static ByteBuffer port(ByteBuffer fields, ServiceFrontend.MatchKey entry) {
    return fields.putInt(entry.protocol().number() << 24).putInt(entry.port() << Short.SIZE);
  }

  private static ByteBuffer number(ByteBuffer fields, int number) {
    return fields.order(ByteOrder.nativeOrder()).putInt(number);
  }

  private static ByteBuffer fields() {
    return ByteBuffer.allocate(64);
  }

  private static Bytes bytes(ByteBuffer fields) {
    var written = new byte[fields.position()];
    fields.get(0, written);
    return Bytes.of(written);
  }
}
