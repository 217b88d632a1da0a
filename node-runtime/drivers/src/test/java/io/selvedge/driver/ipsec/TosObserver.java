// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Sends pings through a tunnel, changes their outer headers as a router would, and observes the
 * DSCP and the ECN field before and after decryption.
 */
record TosObserver(CharonNamespace sender, CharonNamespace receiver, boolean outerV6) {
  private static final int POD_DSCP = 46;
  private static final int ROUTER_DSCP = 8;
  private static final Pattern SEEN = Pattern.compile("packets [1-9].* comment \"(.*)\"");

  /** The values of the ECN field. */
  private enum Ecn {
    NOT_ECT(0),
    ECT_1(1),
    ECT_0(2),
    CE(3);

    final int bits;

    Ecn(int bits) {
      this.bits = bits;
    }

    static Ecn of(int bits) {
      return Stream.of(values()).filter(each -> each.bits == bits).findFirst().orElseThrow();
    }
  }

  /**
   * A ping that is sent with one ECN field, and whose outer header arrives with another.
   *
   * @param length the length of the IP packet, which identifies the ping
   */
  private record Ping(boolean v6, Ecn sent, Ecn arriving, int length) {
    static final List<Ping> ALL =
        IntStream.range(0, 32)
            .mapToObj(i -> new Ping(i >= 16, Ecn.of(i / 4 % 4), Ecn.of(i % 4), 100 + 4 * i))
            .toList();

    String describe(String header, int dscp, Ecn ecn) {
      return "IPv%d %s marked %s: %s %d %s"
          .formatted(v6 ? 6 : 4, sent, arriving, header, dscp, ecn);
    }

    Ecn outer(EspBackend backend) {
      return switch (backend) {
        case USERSPACE -> sent;
        case KERNEL, AUTO -> sent == Ecn.CE ? Ecn.ECT_0 : sent; // as in RFC 3168
        case LIBIPSEC -> Ecn.NOT_ECT;
      };
    }

    /** Returns the inner field after decryption, or nothing for a drop (RFC 6040, figure 4). */
    List<Ecn> inner(EspBackend backend) {
      if (backend == EspBackend.LIBIPSEC) {
        return List.of(sent);
      }
      // The kernel follows RFC 4301, which lacks the drop and the rule for ECT(1).
      boolean rfc6040 = backend == EspBackend.USERSPACE;
      if (arriving == Ecn.CE) {
        return sent != Ecn.NOT_ECT ? List.of(Ecn.CE) : rfc6040 ? List.of() : List.of(sent);
      }
      return List.of(rfc6040 && sent == Ecn.ECT_0 && arriving == Ecn.ECT_1 ? arriving : sent);
    }
  }

  /** Returns what {@link #seen} must return after {@link #sendEachCombination}. */
  static List<String> expected(EspBackend sender, EspBackend receiver, boolean copyDscp) {
    int outerDscp = copyDscp && sender != EspBackend.LIBIPSEC ? POD_DSCP : 0;
    var all = new ArrayList<String>();
    for (var ping : Ping.ALL) {
      all.add(ping.describe("outer", outerDscp, ping.outer(sender)));
      ping.inner(receiver).forEach(ecn -> all.add(ping.describe("inner", POD_DSCP, ecn)));
    }
    return all;
  }

  void sendEachCombination() throws IOException {
    var rules = new StringBuilder();
    var pings = new StringBuilder();
    var outer = outerV6 ? "ip6" : "ip";
    for (var ping : Ping.ALL) {
      // UDP and ESP add 44 bytes. The first word of an IKE message is 0.
      var esp = "udp length %d @th,64,32 != 0".formatted(ping.length + 44);
      var plain = "iifname ipsec0 meta length " + ping.length;
      for (int dscp : List.of(0, POD_DSCP, ROUTER_DSCP)) {
        for (var ecn : Ecn.values()) {
          var rule = "%s %s dscp %d %2$s ecn %d counter comment \"%s\"\n";
          rules.append(
              rule.formatted(esp, outer, dscp, ecn.bits, ping.describe("outer", dscp, ecn)));
          rules.append(
              rule.formatted(
                  plain,
                  ping.v6 ? "ip6" : "ip",
                  dscp,
                  ecn.bits,
                  ping.describe("inner", dscp, ecn)));
        }
      }
      // "ip6 ecn set" writes at an odd offset, which recent kernels refuse.
      int tos = ROUTER_DSCP << 2 | ping.arriving.bits;
      rules.append(
          outerV6
              ? "%s @nh,0,16 set %d\n".formatted(esp, 0x6000 | tos << 4)
              : "%s ip dscp set %d ip ecn set %d\n".formatted(esp, tos >> 2, tos & 3));
      pings.append(
          "ping -q -c 1 -W 0.1 -Q %d -s %d %s || [ $? = 1 ]\n"
              .formatted(
                  POD_DSCP << 2 | ping.sent.bits,
                  ping.length - (ping.v6 ? 48 : 28),
                  ping.v6 ? "fd50:2::1" : "10.50.2.1"));
    }
    install(rules.toString());
    sender.exec(pings.toString(), "sh", "-e");
  }

  List<String> seen() throws IOException {
    var table = receiver.exec("", "nft", "list", "table", "inet", "tos");
    return SEEN.matcher(table).results().map(each -> each.group(1)).toList();
  }

  /** Enables ECN for TCP, and marks every third outer IPv4 packet that allows it. */
  void congestTheLink() throws IOException {
    sender.exec("echo 1 >/proc/sys/net/ipv4/tcp_ecn", "sh", "-e");
    install("iifname wan ip ecn ect0 numgen inc mod 3 0 ip ecn set ce\n");
  }

  /** Returns the number of segments that the sender's TCP knows to have met congestion. */
  long signalsToTcp() throws IOException {
    var counters = sender.exec("", "nstat", "-asz", "TcpExtTCPDeliveredCE");
    return Long.parseLong(counters.replaceFirst("(?s).*DeliveredCE\\s+(\\d+).*", "$1"));
  }

  private void install(String rules) throws IOException {
    remove(receiver);
    receiver.exec(
        "table inet tos { chain in { type filter hook prerouting priority 0\n%s}\n}\n"
            .formatted(rules),
        "nft",
        "-f",
        "-");
  }

  static void remove(CharonNamespace receiver) throws IOException {
    receiver.exec("", "nft", "add table inet tos; delete table inet tos");
  }
}
