// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.model.Cidr;
import io.selvedge.model.CloudNetwork.Cni;
import io.selvedge.model.Intent;
import io.selvedge.model.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Emulates Flannel or Calico on the lab's cloud nodes, if the Fabric specifies one of these CNIs.
 * It creates the devices, routes, masquerade rules and CNI conflist of an IPv4 VXLAN overlay.
 * Flannel's masquerade rules are used for both CNIs, because they apply source NAT to more traffic
 * and so are the harder case.
 */
record FakeCloudCni(LabPaths paths, LabTopology topology, Intent intent) {

    private static final int CALICO_BLOCK_LENGTH = 26;

    void install() throws IOException {
        var cloud = intent.fabric().cloud();
        if (cloud == null || cloud.cni() == Cni.SELVEDGE) {
            return;
        }
        var blocks = new TreeMap<String, Cidr>();
        for (var node : intent.nodes().values()) {
            if (!node.roles().contains(Role.EDGE)) {
                var pods = node.podCidrs().first();
                blocks.put(
                        node.name(),
                        cloud.cni() == Cni.CALICO
                                ? Cidr.of(pods.base(), CALICO_BLOCK_LENGTH)
                                : pods);
            }
        }
        for (var node : blocks.entrySet()) {
            configureNode(
                    node.getKey(),
                    node.getValue(),
                    blocks,
                    cloud.cni() == Cni.CALICO ? "vxlan.calico" : "flannel.1");
            Files.writeString(
                    paths.conflists(node.getKey()).resolve("10-" + cloud.cni() + ".conflist"),
"""
{"cniVersion": "0.4.0", "name": "%s", "plugins": [{"type": "%s", "isGateway": true, "hairpinMode": true, "mtu": 1450,
 "ipam": {"type": "host-local", "subnet": "%s", "routes": [{"dst": "0.0.0.0/0"}], "dataDir": "%s"}}]}
"""
                            .formatted(
                                    cloud.cni(),
                                    cloud.cni() == Cni.CALICO ? "ptp" : "bridge",
                                    node.getValue(),
                                    paths.addressLeases(node.getKey())));
        }
    }

    private void configureNode(
            String node, Cidr localBlock, Map<String, Cidr> blocks, String device) {
        var netns = paths.netns(node);
        netns.ip(
                List.of(
                        "link add %s address %s type vxlan id 1 dev eth0 dstport 8472 nolearning"
                                .formatted(device, mac(localBlock)),
                        "address add %s/32 dev %s".formatted(localBlock.base(), device),
                        "link set %s up".formatted(device)));
        blocks.forEach((other, block) -> {
            if (!other.equals(node)) {
                netns.runOrThrow(
                        "bridge",
                        "fdb",
                        "add",
                        mac(block),
                        "dev",
                        device,
                        "dst",
                        topology.node(other).address().toString());
                netns.ip(
                        List.of(
                                "neighbour add %s lladdr %s dev %s"
                                        .formatted(block.base(), mac(block), device),
                                "route add %s via %s dev %s onlink"
                                        .formatted(block, block.base(), device)));
            }
        });
        var pods =
                intent.fabric().clusterCidrs().stream()
                        .filter(cidr -> !cidr.isV6())
                        .map(Cidr::toString)
                        .collect(Collectors.joining(", "));
        netns.nft(
"""
table ip overlay { chain out { type nat hook postrouting priority srcnat
  ip saddr %1$s ip daddr { %2$s } return
  ip daddr %1$s return
  ip saddr { %2$s } masquerade
}; }
"""
                        .formatted(localBlock, pods));
    }

    private static String mac(Cidr block) {
        return "02:00:" + HexFormat.ofDelimiter(":").formatHex(block.base().bytes().toArray());
    }
}
