// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.hostport;

import io.selvedge.driver.netlink.NetlinkMessage;
import io.selvedge.model.IpAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One hostPort of a pod.
 *
 * @param hostIp the host address to which the port is restricted, or empty for all addresses
 */
record PortMapping(int hostPort, int containerPort, String protocol, String hostIp) {

  private static final Map<Integer, String> PROTOCOLS = Map.of(6, "tcp", 17, "udp", 132, "sctp");

  // Netlink attributes from linux/netfilter/nf_tables.h and nf_tables_compat.h.
  private static final int RULE_EXPRESSIONS = 4;
  private static final int NAME = 1;
  private static final int EXPRESSION_DATA = 2;
  private static final int CMP_DATA = 3;
  private static final int DATA_VALUE = 1;
  private static final int EXTENSION_INFO = 3;

  /** The offset of the first port in struct nf_nat_range, in bytes. */
  private static final int NAT_PORT_OFFSET = 36;

  /**
   * Reads the mappings from the capability arguments in a cached CNI result. Keys are compared
   * without case, because containerd capitalizes them and CRI-O does not.
   */
  static List<PortMapping> ofCachedResult(Map<String, Object> cached) {
    var mappings = new ArrayList<PortMapping>();
    if (cached.get("capabilityArgs") instanceof Map<?, ?> arguments
        && arguments.get("portMappings") instanceof List<?> all) {
      for (var each : all) {
        var fields = new TreeMap<String, Object>(String.CASE_INSENSITIVE_ORDER);
        if (each instanceof Map<?, ?> map) {
          map.forEach((key, value) -> fields.put(String.valueOf(key), value));
        }
        if (fields.get("hostPort") instanceof Integer hostPort
            && hostPort > 0
            && fields.get("containerPort") instanceof Integer containerPort) {
          mappings.add(
              new PortMapping(
                  hostPort,
                  containerPort,
                  Objects.toString(fields.get("protocol"), "tcp").toLowerCase(Locale.ROOT),
                  Objects.toString(fields.get("hostIP"), "")));
        }
      }
    }
    return mappings;
  }

  /**
   * Decodes a DNAT rule that portmap wrote with iptables-nft, or returns null for any other rule.
   * Such a rule compares at most the protocol, the destination address and the destination port, so
   * the size of a compared value identifies its meaning.
   */
  static @Nullable PortMapping ofRule(NetlinkMessage rule) {
    String protocol = null;
    var hostIp = "";
    int hostPort = 0;
    int containerPort = 0;
    for (var expression : rule.get(RULE_EXPRESSIONS).attributes()) {
      var data = expression.get(EXPRESSION_DATA);
      var kind = expression.get(NAME).text();
      if (kind.equals("cmp")) {
        var value = data.get(CMP_DATA).get(DATA_VALUE);
        switch (value.bytes().length) {
          case 1 -> protocol = PROTOCOLS.get(value.number());
          case 2 -> hostPort = value.number();
          case 4, 16 -> hostIp = IpAddress.of(value.bytes()).toString();
          default -> {}
        }
      } else if (kind.equals("match") || kind.equals("target")) {
        var info = ByteBuffer.wrap(data.get(EXTENSION_INFO).bytes());
        var extension = data.get(NAME).text();
        if (extension.equals("DNAT") && info.limit() >= NAT_PORT_OFFSET + Short.BYTES) {
          containerPort = info.getChar(NAT_PORT_OFFSET);
        } else if (PROTOCOLS.containsValue(extension) && info.limit() >= Long.BYTES) {
          // The TCP and UDP matches store the range of source ports first.
          hostPort =
              info.order(ByteOrder.nativeOrder())
                  .getChar(extension.equals("sctp") ? 0 : Integer.BYTES);
        }
      }
    }
    return protocol == null || hostPort == 0 || containerPort == 0
        ? null
        : new PortMapping(hostPort, containerPort, protocol, hostIp);
  }

  /** Returns whether portmap writes a rule for this mapping in the given IP family. */
  boolean appliesTo(boolean v6) {
    return hostIp.isEmpty() || hostIp.contains(":") == v6;
  }

  /** Returns the mapping as an element of portmap's {@code portMappings} argument. */
  Map<String, Object> fields() {
    return Map.of(
        "hostPort", hostPort,
        "containerPort", containerPort,
        "protocol", protocol,
        "hostIP", hostIp);
  }
}
