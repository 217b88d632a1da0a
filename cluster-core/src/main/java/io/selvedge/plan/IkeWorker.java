// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.IpAddress;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * One of the IKE daemons among which a connector shares out its tunnels (Q3), for what a daemon
 * spends on a tunnel, and in userspace on each packet, grows with how many it has. The main daemon
 * goes on to take anybody. See ADR 6.
 *
 * @param number from 1 to {@value #COUNT}
 */
public record IkeWorker(int number) {
    /**
     * No setting: a node that was away while it changed would come to one that does not know it.
     */
    public static final int COUNT = 8;

    public static final List<IkeWorker> ALL =
            IntStream.rangeClosed(1, COUNT).mapToObj(IkeWorker::new).toList();

    public static final List<String> DEVICES = ALL.stream().map(IkeWorker::device).toList();

    /** Of all, as a range. */
    public static final String PORTS = ALL.getFirst().port() + "-" + ALL.getLast().port();

    public IkeWorker {
        if (number < 1 || number > COUNT) {
            throw new IllegalArgumentException(
                    "there is no worker %d: name one from 1 to %d".formatted(number, COUNT));
        }
    }

    /** That of a node. Fabric addresses are given in a row, so all get as many. */
    public static IkeWorker of(IpAddress fabricAddress) {
        byte[] bytes = fabricAddress.bytes().toArray();
        return ALL.get(Math.floorMod(bytes[bytes.length - 1], COUNT));
    }

    /** Whether a plan is of a connector that runs them. */
    public static boolean areIn(Plan plan) {
        return plan.ip().containsKey(new IpResource.Forwarder(DEVICES.getLast()).key());
    }

    /** Of UDP, for IKE and ESP. */
    public int port() {
        return 4510 + number;
    }

    /** Numbered on from {@link HostConfig#RELAY_DEVICE}, the main daemon's. */
    public String device() {
        return "ipsec" + number;
    }

    /** The routing table that it fills. */
    public int table() {
        return 230 + number;
    }

    /** What it holds of {@link Plan#relay}; nothing where it is not to run. */
    public SortedMap<String, Planned<IpsecResource>> share(Plan plan) {
        var share = new TreeMap<String, Planned<IpsecResource>>();
        if (areIn(plan)) {
            share.putAll(plan.relay());
            for (var peer : plan.peers().values()) {
                var assigned = peer.detours().assigned();
                if (peer.connection() != null
                        && (assigned == null || !assigned.worker().equals(this))) {
                    share.remove(peer.connection().key());
                }
            }
        }
        return share;
    }
}
