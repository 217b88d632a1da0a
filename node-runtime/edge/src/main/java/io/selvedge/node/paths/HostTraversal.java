// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.IpAddress;
import io.selvedge.node.status.Faults;
import io.selvedge.paths.IkeProbe;
import io.selvedge.paths.NatTraversalActions;
import io.selvedge.paths.StunResult;
import io.selvedge.plan.HostConfig;
import io.selvedge.plan.IpsecResource;
import io.selvedge.plan.OverTcp;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Implements STUN, UDP hole punching and TCP encapsulation with the host's sockets.
 */
public final class HostTraversal implements Traversal {

    private final int stunPort;
    private final Consumer<StunResult> reflected;
    private final Faults faults;
    private final StunServer stun;
    private final Map<IkeProbe, TcpEncapClient> doors = new HashMap<>();
    private @Nullable SharedPort shared;
    private boolean wanted;
    private Set<IpAddress> uplinks = Set.of();
    private @Nullable TcpEncapServer entrance;

    /**
     * Creates an instance that opens its sockets only when they are needed.
     * @param stunPort the STUN port, which is the same on all nodes of a fabric
     * @param onStunResult receives STUN results; may be called from any thread
     * @param faults receives a fault for each port that cannot be opened
     */
    public HostTraversal(int stunPort, Consumer<StunResult> reflected, Faults faults) {
        this.stunPort = stunPort;
        this.reflected = reflected;
        this.faults = faults;
        this.stun = new StunServer(stunPort);
    }

    @Override
    public void keep(NatTraversalActions errands) {
        stun.answer(errands.askers());
        if (!uplinks.equals(errands.uplinks())) {
            uplinks = errands.uplinks();
            doors.values().forEach(TcpEncapClient::endStreams);
        }
        attempt("tcp-encap", "loopback UDP port %d", OverTcp.PORT, () -> updateTcpClients(errands.doors()));
        attempt(
                "tcp",
                "TCP port %d (the Fabric's connectorTCPPort)",
                errands.tcpPort(),
                () -> listen(errands.tcpPort()));
        attempt("nat-traversal", "UDP port %d", HostConfig.STAND_IN_PORT, () -> send(errands));
    }

    private interface Opening {
        void run() throws IOException;
    }

    private void attempt(String part, String which, int port, Opening opening) {
        try {
            opening.run();
            faults.clear(part);
        } catch (IOException taken) {
            faults.say(
                    part,
                    "failed to open %s: %s; stop the process that is using the port"
                            .formatted(
                                    which.replace("%d", Integer.toString(port)),
                                    taken.getMessage()));
        }
    }

    private void send(NatTraversalActions errands) throws IOException {
        if (shared == null
                && (wanted || !errands.punches().isEmpty() || !errands.reflectors().isEmpty())) {
            wanted = true;
            shared = new SharedPort(HostConfig.STAND_IN_PORT, reflected);
        }
        if (shared != null) {
            errands.punches().forEach(shared::punch);
            if (!errands.reflectors().isEmpty()) {
                shared.ask(errands.reflectors(), stunPort);
            }
        }
    }

    private void updateTcpClients(Map<IkeProbe, IkeProbe> wanted) throws IOException {
        Map.copyOf(doors)
                .forEach((at, door) -> {
                    if (!door.leadsTo(wanted.get(at))) {
                        door.close();
                        doors.remove(at);
                    }
                });
        for (var door : wanted.entrySet()) {
            if (!doors.containsKey(door.getKey())) {
                doors.put(door.getKey(), new TcpEncapClient(door.getKey(), door.getValue()));
            }
        }
    }

    private void listen(int port) throws IOException {
        if (entrance != null && entrance.port() != port) {
            entrance.close();
            entrance = null;
        }
        if (entrance == null && port != 0) {
            entrance = new TcpEncapServer(port, IpsecResource.Connection.NAT_PORT);
        }
    }

    @Override
    public void close() {
        stun.close();
        doors.values().forEach(TcpEncapClient::close);
        UdpChannels.close(entrance);
        UdpChannels.close(shared);
    }
}
