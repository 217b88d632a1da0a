// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.bench;

import io.selvedge.lab.Await;
import io.selvedge.lab.Lab;
import io.selvedge.lab.Netns;
import io.selvedge.lab.ProcessRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Two hosts without Selvedge on a LAN of a lab, which removes them with its own hosts. Hosts 1 and
 * 2 each have a pod behind a bridge, with the addresses and the MTU of the lab's edge1 and edge2.
 * Call exactly one of the methods that connect the pods.
 */
final class BaselineHostPair {
  private static final List<Integer> ENDS = List.of(1, 2);
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  /** The X25519 test keys of RFC 7748, section 6.1. */
  private static final List<String> PRIVATE_KEYS =
      List.of(
          "77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a",
          "5dab087e624a8a4b79e17f8b83800ee66f3bb1292618b6fd1c2f8b27ff88e0eb");

  private static final List<String> PUBLIC_KEYS =
      List.of(
          "8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a",
          "de9edb7d7b7dc1b4d35b61c2ece435373f8343c85b78674dadfc7e146f882b4f");

  private final Netns lan;
  private final int number;
  private final Path directory;

  /**
   * Creates the hosts and their pods.
   *
   * @param lan the network namespace that contains the LAN's bridge
   * @param number a number from 1 to 25 that no other pair has
   */
  BaselineHostPair(Lab lab, Netns lan, int number) throws IOException {
    this.lan = lan;
    this.number = number;
    directory = Files.createDirectory(lab.files().resolve("pair" + number));
    for (int end : ENDS) {
      for (var netns : List.of(host(end), pod(end))) {
        ProcessRunner.runOrThrow(List.of("ip", "netns", "add", netns.name()), "");
      }
      lan.ip(
          List.of(
              "link add host%d%d master lan up type veth peer name eth0 netns %s"
                  .formatted(number, end, host(end).name())));
      host(end).runOrThrow("sysctl", "-qw", "net.ipv4.ip_forward=1");
      host(end)
          .ip(
              List.of(
                  "link set lo up",
                  "link set eth0 up",
                  "address add %s/24 dev eth0".formatted(address(end)),
                  "link add cni0 up type bridge",
                  "address add 10.244.%d.1/24 dev cni0".formatted(end),
                  "link add veth0 mtu 1400 master cni0 up type veth peer name eth0 mtu 1400 netns "
                      + pod(end).name()));
      pod(end)
          .ip(
              List.of(
                  "link set lo up",
                  "link set eth0 up",
                  "address add 10.244.%d.2/24 dev eth0".formatted(end),
                  "route add default via 10.244.%d.1".formatted(end)));
    }
  }

  /** Connects the pods with wireguard-go. */
  PodTrafficGenerator wireguard(Path program) throws IOException {
    for (int end : ENDS) {
      // The private /run keeps the control socket apart from those of other hosts.
      var daemon =
          start(
              end,
              "sh",
              "-c",
              "mount -t tmpfs none /run && exec \"$0\" -f wg0",
              program.toString());
      var socket = Path.of("/proc/%d/root/run/wireguard/wg0.sock".formatted(daemon.pid()));
      await("wireguard-go did not start", () -> Files.exists(socket));
      ProcessRunner.runOrThrow(
          List.of("socat", "-", "UNIX-CONNECT:" + socket),
          """
          set=1
          private_key=%s
          listen_port=51820
          public_key=%s
          endpoint=%s:51820
          allowed_ip=%s

          """
              .formatted(
                  PRIVATE_KEYS.get(end - 1),
                  PUBLIC_KEYS.get(2 - end),
                  address(3 - end),
                  podCidr(3 - end)));
      host(end)
          .ip(
              List.of(
                  "link set wg0 up mtu 1400", "route add %s dev wg0".formatted(podCidr(3 - end))));
    }
    return traffic();
  }

  /** Connects the pods with Nebula, which uses AES-GCM. */
  PodTrafficGenerator nebula() throws IOException {
    var cert = "cd '%s' && nebula-cert ".formatted(directory);
    lan.runOrThrow("sh", "-c", cert + "ca -name ca");
    for (int end : ENDS) {
      lan.runOrThrow(
          "sh",
          "-c",
          cert + "sign -name %d -ip 10.7.0.%<d/24 -subnets %s".formatted(end, podCidr(end)));
      var config =
          """
          pki: { ca: %1$s/ca.crt, cert: %1$s/%2$d.crt, key: %1$s/%2$d.key }
          static_host_map: { 10.7.0.%3$d: ["%4$s:4242"] }
          listen: { host: 0.0.0.0, port: 4242 }
          tun: { mtu: 1400, unsafe_routes: [{ route: %5$s, via: 10.7.0.%3$d, mtu: 1400 }] }
          firewall:
            outbound: [{ port: any, proto: any, host: any, local_cidr: 0.0.0.0/0 }]
            inbound: [{ port: any, proto: any, host: any, local_cidr: 0.0.0.0/0 }]
          """
              .formatted(directory, end, 3 - end, address(3 - end), podCidr(3 - end));
      start(end, "nebula", "-config", write(end + ".yaml", config));
    }
    return traffic();
  }

  /**
   * Connects the pods with strongSwan and the ESP plugin. Each CHILD_SA has its own selectors, and
   * the one for the pods is established in the middle, so that no search order favors it.
   */
  PodTrafficGenerator plugin(Path library, int tunnels) throws IOException {
    for (int end : ENDS.reversed()) {
      var children = new StringBuilder();
      var addresses = new ArrayList<String>();
      for (int i = 0; i < tunnels; i++) {
        boolean pods = i == tunnels / 2;
        var local = pods ? podCidr(end) : idleCidr(end, i);
        children.append(
            "c%d {\nlocal_ts = %s\nremote_ts = %s\nesp_proposals = aes128gcm16\nstart_action = %s\n}\n"
                .formatted(
                    i,
                    local,
                    pods ? podCidr(3 - end) : idleCidr(3 - end, i),
                    end == 1 ? "start" : "none"));
        // The daemon needs an address in the selector as the source of the route.
        addresses.add("address add %s dev lo".formatted(idleCidr(end, i).replace("0/24", "1/32")));
      }
      host(end).ip(addresses);
      var socket = directory.resolve(end + ".vici");
      var settings =
          """
          charon {
            load = random nonce openssl kdf drbg selvedge-esp kernel-netlink vici
            process_route = no
            plugins { vici { socket = "unix://%s" } }
          }
          swanctl { load = random }
          """
              .formatted(socket);
      var connections =
          """
          connections { pair {
            local_addrs = %s
            remote_addrs = %s
            encap = yes
            mobike = no
            proposals = aes128gcm16-prfsha256-ecp256
            local { auth = psk }
            remote { auth = psk }
            children { %s }
          } }
          secrets { ike { secret = only-for-this-benchmark } }
          """
              .formatted(address(end), address(3 - end), children);
      var conf = "STRONGSWAN_CONF=" + write(end + ".conf", settings);
      start(end, "env", conf, "LD_PRELOAD=" + library, EmulatedSite.CHARON.toString());
      await("strongSwan did not start", () -> Files.exists(socket));
      host(end)
          .runOrThrow(
              "env",
              conf,
              "swanctl",
              "--load-all",
              "--uri",
              "unix://" + socket,
              "--file",
              write(end + ".swanctl", connections));
    }
    await(
        "strongSwan did not establish " + tunnels + " tunnels",
        () -> {
          Await.sleep(Duration.ofSeconds(1));
          return host(1).run("ip", "route", "show", "table", "220").out().lines().count()
              >= tunnels;
        });
    return traffic();
  }

  /**
   * Connects the pods without encryption, through a veth that has the name of Selvedge's device for
   * direct tunnels.
   */
  PodTrafficGenerator plain() {
    host(1).ip(List.of("link add ipsec1 type veth peer name ipsec1 netns " + host(2).name()));
    for (int end : ENDS) {
      host(end)
          .ip(
              List.of(
                  "link set ipsec1 up mtu 1400",
                  "route add %s via 10.244.%d.1 dev ipsec1 onlink"
                      .formatted(podCidr(3 - end), 3 - end)));
    }
    return traffic();
  }

  /** Connects the pods as {@link #plain} does, with a copy of the rules of edge1 and edge2. */
  PodTrafficGenerator plainWithRules(Lab lab) {
    for (int end : ENDS) {
      // The rules know a pod by its MAC address and its bridge port.
      var mac =
          lab.netns("edge%d-a".formatted(end)).runOrThrow("cat", "/sys/class/net/eth0/address");
      pod(end).ip(List.of("link set eth0 address " + mac.strip()));
      var rules = lab.netns("edge" + end).runOrThrow("nft", "list ruleset");
      // An agent removes these rules when traffic starts, but the copy has no agent.
      rules = rules.replaceAll(".* jump traffic .*\n", "");
      host(end).nft(rules.replaceAll("\"veth\\p{XDigit}+\"", "\"veth0\""));
    }
    return plain();
  }

  private PodTrafficGenerator traffic() {
    await(
        "the pods cannot reach each other",
        () -> pod(1).run("ping", "-c1", "-W1", "10.244.2.2").code() == 0);
    return new PodTrafficGenerator(pod(1), pod(2), "10.244.2.2", List.of(host(1), host(2)));
  }

  private void await(String failure, BooleanSupplier condition) {
    Await.require(TIMEOUT, "%s on %s".formatted(failure, host(1).name()), condition);
  }

  private Process start(int end, String... command) throws IOException {
    return host(end).start(directory.resolve(end + ".log"), command);
  }

  private String write(String name, String text) throws IOException {
    return Files.writeString(directory.resolve(name), text).toString();
  }

  private Netns host(int end) {
    return new Netns("%s-host%d%d".formatted(lan.name(), number, end));
  }

  private Netns pod(int end) {
    return new Netns(host(end).name() + "-pod");
  }

  private String address(int end) {
    return "192.0.2." + number + end;
  }

  private static String podCidr(int end) {
    return "10.244.%d.0/24".formatted(end);
  }

  private static String idleCidr(int end, int tunnel) {
    return "10.%d.%d.0/24".formatted(16 * end + tunnel / 256, tunnel % 256);
  }
}
