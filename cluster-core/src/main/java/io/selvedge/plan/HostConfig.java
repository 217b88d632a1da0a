// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What a plan needs to know of the machine it is for: names of devices and ports, equal for every
 * node of a fabric save the CNI bridge, and what its kernel can do.
 *
 * @param relayDevice the device of the tunnels to connectors
 * @param directDevice the device of the tunnels between members of a Community
 * @param ownDevice the device that holds the node's overlay addresses
 * @param bridge the CNI bridge
 * @param controlPort UDP port of the gossip
 * @param gatewayPort UDP port of the reports
 * @param clusterPort TCP port of the Akka cluster
 * @param apiPort TCP port of the authority's API; 0 on nodes that neither serve nor ask it
 * @param ipv6 whether the machine's kernel has IPv6; else nothing of it is planned
 * @param inCloud whether it was enrolled as another than an edge: when its grant ends, the pods of
 *     another CNI go on
 * @param nameServers where its pods ask for names
 */
public record HostConfig(
        String relayDevice,
        String directDevice,
        String ownDevice,
        String bridge,
        int controlPort,
        int gatewayPort,
        int clusterPort,
        int apiPort,
        boolean ipv6,
        boolean inCloud,
        List<IpAddress> nameServers) {
    public HostConfig {
        nameServers = List.copyOf(nameServers);
    }

    /** The devices that userspace ESP makes, numbered as its daemons start: the relay's first. */
    public static final String RELAY_DEVICE = "ipsec0";

    public static final String DIRECT_DEVICE = "ipsec1";

    /** All that a node's IKE daemons may have: on a connector the second is a worker's. */
    public static final List<String> TUNNEL_DEVICES =
            Stream.concat(Stream.of(RELAY_DEVICE), IkeWorker.DEVICES.stream()).toList();

    /** Of each, in bytes: that which userspace ESP gives its device, so that all ends agree. */
    public static final int TUNNEL_MTU = 1400;

    /**
     * The own device beside Calico, which takes the newest device's address for its node's unless
     * the name is one of some that it passes over.
     */
    public static final String BESIDE_CALICO = "dummy-selvedge";

    /**
     * The UDP port from which a node punches and asks for its mapping; the filter makes it IKE's.
     */
    public static final int STAND_IN_PORT = 4502;

    /** The name of the CNI network, which never changes on a node: host-local files by it. */
    public static final String NETWORK = "selvedge";

    /** The routing table of the paths that carry now. */
    public static final int PATH_TABLE = 219;

    /** The routing table that the daemon of direct tunnels fills by itself; nobody looks there. */
    public static final int DIRECT_TABLE = 221;

    /** The routing table of the direct tunnels that stand, whether they carry or not. */
    public static final int PROBE_TABLE = 222;

    /** The routing table of {@link IpResource.EdgeRoute}s. */
    public static final int EDGE_TABLE = 223;

    /** The routing table of the way to peers by the uplink that is chosen. */
    public static final int UPLINK_TABLE = 224;

    /** Of routes by uplinks, so that nobody takes them for the host's own. */
    public static final long UPLINK_METRIC = 4278198273L;

    static final int EDGE_PRIORITY = 230;

    /** Of the rule that leads to {@link #PATH_TABLE}. */
    public static final int PATH_PRIORITY = 210;

    /** Behind the paths, and before the rule of the relay's IKE daemon. */
    public static final int PAST_DAEMON_PRIORITY = 215;

    /** Of the rule to the node's own pods, the first of ours. */
    public static final int FIRST_PRIORITY = 206;

    static final int PROBE_PRIORITY = FIRST_PRIORITY + 1;
    static final int NEAR_PRIORITY = PATH_PRIORITY - 1;

    /** Behind the relay's IKE daemon: what no tunnel took by then meets no rule of another. */
    public static final int LAST_PRIORITY = 221;

    /** The kernel settings without which a node forwards nothing, or too much. */
    static final List<IpResource.Sysctl> SYSCTLS =
            List.of(
                    new IpResource.Sysctl("net.ipv4.ip_forward", "1"),
                    new IpResource.Sysctl("net.ipv4.conf.all.rp_filter", "0"),
                    new IpResource.Sysctl("net.ipv4.conf.default.rp_filter", "0"),
                    new IpResource.Sysctl("net.ipv4.conf.all.send_redirects", "0"),
                    new IpResource.Sysctl("net.ipv4.conf.default.send_redirects", "0"));

    /** Where pods have IPv6; elsewhere a host is left as it is. */
    static final IpResource.Sysctl FORWARDING_V6 =
            new IpResource.Sysctl("net.ipv6.conf.all.forwarding", "1");

    /** The routing table of one uplink: by its name, so that it stays while others come and go. */
    static int uplinkTable(String device) {
        return 0x5e000000 + (device.hashCode() & 0xffffff);
    }

    /** The names of the kernel settings that every plan speaks of. */
    public static SortedSet<String> sysctls() {
        var names = new TreeSet<String>();
        SYSCTLS.forEach(sysctl -> names.add(sysctl.name()));
        return names;
    }

    /** The prefixes that the machine can serve. */
    SortedSet<Cidr> served(SortedSet<Cidr> prefixes) {
        return ipv6
                ? prefixes
                : prefixes.stream()
                        .filter(this::serves)
                        .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Whether the machine can have addresses of a prefix. */
    public boolean serves(Cidr prefix) {
        return ipv6 || !prefix.isV6();
    }

    SortedSet<String> tunnelDevices() {
        return new TreeSet<>(List.of(relayDevice, directDevice));
    }

    /** What pods' packets come and go by. */
    public SortedSet<String> forwarders() {
        return new TreeSet<>(List.of(relayDevice, directDevice, bridge));
    }

    SortedSet<String> localDevices() {
        return new TreeSet<>(List.of(ownDevice, bridge));
    }

    HostConfig besideCalico() {
        return new HostConfig(
                relayDevice,
                directDevice,
                BESIDE_CALICO,
                bridge,
                controlPort,
                gatewayPort,
                clusterPort,
                apiPort,
                ipv6,
                inCloud,
                nameServers);
    }
}
