// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.jvici.ViciMessage;
import io.selvedge.model.Cidr;
import io.selvedge.model.Digests;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.model.TextFormatting;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.IpsecResource.TrafficSelectors;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/** Builds the VICI {@code load-conn} request for a planned IPsec connection. */
final class ViciLoadConnRequest {
  private static final String IKE_PROPOSAL = "aes256gcm16-prfsha256-ecp256";
  private static final String HYBRID_PROPOSAL = IKE_PROPOSAL + "-ke1_mlkem768";
  private static final String ESP_PROPOSAL = "aes128gcm16-ecp256";
  private static final int REKEY_SECONDS = 4 * 3600;

  /**
   * The high bits of the IPsec request id (reqid) of a CHILD_SA for this node's own traffic, with
   * userspace ESP. The rest of a reqid consists of a checksum of the traffic selectors and 16 bits
   * that identify the peer.
   */
  private static final int REQID_OWN = 0x8000_0000;

  private static final int REQID_RELAYED = 0xc000_0000;
  private static final int REQID_CHECKSUM_MASK = 0x3fff_0000;

  private ViciLoadConnRequest() {}

  /**
   * Returns the IKE proposals in order of preference, or none if the daemon lacks a required
   * algorithm. All connections of a daemon must get the same proposals, because a responder selects
   * a proposal before it knows the peer.
   *
   * <p>A daemon that only initiates to connectors leaves the requirement to them. Its node could
   * otherwise never receive the record that ends the requirement.
   *
   * @param mlKem whether the daemon has ML-KEM; some versions accept the proposal without it, and
   *     then fail
   */
  static List<String> proposals(Connection connection, CharonSettings daemon, boolean mlKem) {
    var proposals = new ArrayList<String>();
    if (mlKem) {
      proposals.add(HYBRID_PROPOSAL);
    }
    if (!connection.postQuantumOnly() || daemon.natPort() == 0) {
      proposals.add(IKE_PROPOSAL);
    }
    return proposals;
  }

  /**
   * Returns the {@code load-conn} request for a connection.
   *
   * @param esp the ESP backend of the running daemon
   * @param loaded the number of connections that the daemon has already loaded
   */
  static ViciMessage of(
      Connection connection,
      CharonSettings daemon,
      EspBackend esp,
      int loaded,
      List<String> proposals) {
    return ViciMessage.builder()
        .section(
            connection.name(),
            settings(
                connection,
                daemon,
                proposals,
                IkeWildcardAddresses.forNextConnection(loaded),
                children(connection, daemon, esp)))
        .build();
  }

  private static ViciMessage settings(
      Connection connection,
      CharonSettings daemon,
      List<String> proposals,
      IkeWildcardAddresses wildcard,
      ViciMessage children) {
    int natPort = daemon.natPort();
    boolean anyRemote = connection.remoteAddresses().isEmpty();
    var remote = anyRemote ? wildcard.remote() : TextFormatting.of(connection.remoteAddresses());
    var settings =
        ViciMessage.builder()
            .put("version", "2")
            .list("remote_addrs", remote)
            .list("proposals", proposals)
            .put("encap", "yes")
            .put("mobike", "no")
            // Health probes arrive more often, so a working tunnel sends no DPD.
            // An end-to-end tunnel must cost nothing while it is unused or its peer is
            // offline.
            .put("dpd_delay", daemon.isEndToEnd() ? "0s" : "20s")
            .put("keyingtries", daemon.isEndToEnd() ? "1" : "0")
            .put("unique", "never")
            .put("rekey_time", Integer.toString(rekeySeconds(connection.name())))
            .section("local", auth(connection.localId(), connection.localKey()))
            .section("remote", auth(connection.remoteId(), connection.remoteKey()))
            .section("children", children);
    if (connection.localAddress() != null) {
      settings.list("local_addrs", List.of(connection.localAddress().toString()));
    } else if (anyRemote) {
      settings.list("local_addrs", wildcard.local());
    } else if (connection.remoteAddresses().getFirst().toInetAddress().isLoopbackAddress()) {
      settings.list("local_addrs", List.of("127.0.0.1")); // Charon cannot select a source address
      // for loopback.
    }
    if (!anyRemote) {
      settings.put("remote_port", Integer.toString(connection.remotePort()));
      if (connection.remotePort() != Connection.IKE_PORT && natPort != 0) {
        // When sending from port 500, charon omits the non-ESP marker that any other port
        // expects (RFC 3948, 2.2).
        settings.put("local_port", Integer.toString(natPort));
      }
    }
    return settings.build();
  }

  /**
   * Returns the IKE rekey interval in seconds: four hours plus up to 30 minutes derived from the
   * connection name.
   *
   * <p>The offset gives connections different IKE settings, which stops charon from sharing one IKE
   * SA between them. Otherwise a replacement connection that changes only the traffic selectors
   * would reuse the old connection's IKE SA. Its CHILD_SA would then be lost when that IKE SA is
   * deleted.
   */
  static int rekeySeconds(String name) {
    return REKEY_SECONDS + Math.floorMod(name.hashCode(), 1800);
  }

  /**
   * Returns the IKE identity of a node. It is a hash of the key instead of the name, so that a node
   * that has missed the renaming of a connector can still connect. The identity retains any {@code
   * CLUSTER} suffix, so that no cluster can claim the identity of another cluster's node.
   */
  static String identity(String name, IkeKey key) {
    return Digests.shortHex(key.spki().hex()) + name.replaceFirst("[^@]*", "");
  }

  private static ViciMessage auth(String name, IkeKey key) {
    return ViciMessage.builder()
        .put("auth", "pubkey")
        .put("id", identity(name, key))
        .listBytes("pubkeys", List.of(key.spki().toArray()))
        .build();
  }

  /**
   * Builds the CHILD_SA configurations of a connection: the main CHILD_SA and, optionally, those
   * for trials and relayed traffic. The daemon is not allowed to restart the latter by itself. When
   * several CHILD_SAs cover the same traffic, the newest receives all of it, so an automatic
   * restart would move the traffic to a different relay.
   */
  private static ViciMessage children(
      Connection connection, CharonSettings daemon, EspBackend esp) {
    var all = new TreeMap<String, TrafficSelectors>();
    all.put(
        connection.child(),
        new TrafficSelectors(connection.localSelectors(), connection.remoteSelectors()));
    if (connection.transit() != null) {
      all.put(connection.transitChild(), connection.transit());
    }
    var trial = connection.trial() == null ? null : connection.forTrial(connection.trial());
    if (trial != null) {
      all.put(trial.child(), connection.trial());
    }
    var children = ViciMessage.builder();
    all.forEach((name, selectors) -> {
      var owner = trial != null && name.equals(trial.child()) ? trial : connection;
      var child =
          child(
              selectors,
              connection.initiator() && !daemon.isEndToEnd() && name.equals(connection.child()));
      // The default is "out". With "yes", any router could overwrite the inner DSCP.
      child.put("copy_dscp", daemon.copyDscp() ? "out" : "no");
      if (esp == EspBackend.KERNEL) {
        XfrmChildConfig.add(child, owner, selectors.remote(), daemon.interfaceId());
      } else {
        child.put("reqid", Integer.toUnsignedString(reqid(owner, selectors)));
      }
      children.section(name, child.build());
    });
    return children.build();
  }

  /**
   * Computes the reqid, which links an IPsec policy to its SA.
   *
   * <p>Before version 5.9.12, strongSwan can assign the same reqid to different CHILD_SAs
   * (strongSwan issue 1855), so Selvedge assigns all reqids. Equal traffic selectors get equal
   * reqids. The peer's address is included because a checksum alone would collide among thousands
   * of peers.
   */
  private static int reqid(Connection connection, TrafficSelectors selectors) {
    var reserved = XfrmChildConfig.reservedReqid(connection, selectors.remote());
    if (reserved.isPresent()) {
      return reserved.getAsInt();
    }
    var sum = new CRC32();
    sum.update(
        (selectors(selectors.local()) + " " + selectors(selectors.remote()))
            .getBytes(StandardCharsets.UTF_8));
    int kind =
        selectors.local().stream().anyMatch(XfrmChildConfig::isSingleAddress)
            ? REQID_OWN
            : REQID_RELAYED;
    int peer =
        Stream.concat(
                Stream.concat(selectors.remote().stream(), selectors.local().stream()),
                connection.remoteAddresses().stream().map(IpAddress::asCidr))
            .filter(XfrmChildConfig::isSingleAddress)
            .findFirst()
            .map(XfrmChildConfig::low16Bits)
            .orElse(0);
    return kind | ((int) sum.getValue() & REQID_CHECKSUM_MASK) | peer;
  }

  private static ViciMessage.Builder child(TrafficSelectors selectors, boolean restarts) {
    return ViciMessage.builder()
        .list("local_ts", selectors(selectors.local()))
        .list("remote_ts", selectors(selectors.remote()))
        .list("esp_proposals", List.of(ESP_PROPOSAL))
        .put("rekey_time", "1h")
        .put("start_action", "none")
        .put("close_action", "none")
        .put("dpd_action", restarts ? "restart" : "clear");
  }

  private static List<String> selectors(SortedSet<Cidr> cidrs) {
    return TextFormatting.of(cidrs);
  }
}
