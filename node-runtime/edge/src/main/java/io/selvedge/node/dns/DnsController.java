// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.dns;

import io.selvedge.dns.resolve.Upstreams;
import io.selvedge.dns.server.DnsServer;
import io.selvedge.dns.server.DnsServer.Door;
import io.selvedge.dns.server.NameServers;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.settings.NameSettings;
import io.selvedge.node.status.DnsServerState;
import io.selvedge.node.status.Faults;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.plan.IpResource;
import io.selvedge.plan.Plan;
import io.selvedge.plan.service.ServiceFacts;
import io.selvedge.replication.trust.View;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts a node's DNS server as soon as there is an address to listen on, and updates the server when services or the plan change. Thread-safe. The server starts in the background, so callers do not wait for it.
 */
public final class DnsController implements AutoCloseable {
    /**
     * The component name under which DNS faults are reported.
     */
    public static final String PART = "dns";

    private final NameSettings settings;
    private final Path folder;
    private final StatusRegistry board;
    private @Nullable ServiceFacts facts;
    private @Nullable DnsServer server;
    private boolean begun;
    private boolean closed;

    /**
     * Creates a controller whose server has not started yet.
     * @param folder a directory in which Netty may temporarily unpack its native library
     */
    public DnsController(NameSettings settings, Path folder, StatusRegistry board) {
        this.settings = settings;
        this.folder = folder;
        this.board = board;
        board.leave(settings.enabled() ? new DnsServerState.Starting() : new DnsServerState.Off());
    }

    /**
     * Updates the services, view and plan from which DNS responses are built, and starts the server if necessary.
     */
    public synchronized void keep(ServiceFacts now) {
        if (!settings.enabled() || closed || (facts != null && facts.areSame(now))) {
            return;
        }
        facts = now;
        if (server != null) {
            server.serve(now, doors(now.plan(), now.view()));
        } else if (!begun) {
            begun = !doors(now.plan(), now.view()).isEmpty();
            board.leave(begun ? new DnsServerState.Starting() : new DnsServerState.Off());
            if (begun) {
                Thread.ofPlatform().name("dns-start").daemon().start(() -> start(now));
            }
        }
    }

    private void start(ServiceFacts first) {
        System.setProperty("io.netty.native.workdir", folder.toString());
        try {
            adopt(new DnsServer(settings.server(), first, this::watch));
        } catch (RuntimeException failed) {
            retry(failed);
        }
    }

    private synchronized void adopt(DnsServer started) {
        if (closed) {
            started.close();
            return;
        }
        var now = Objects.requireNonNull(facts);
        server = started;
        started.serve(now, doors(now.plan(), now.view()));
    }

    private synchronized void retry(RuntimeException failed) {
        board.faults().say(PART, "failed to start the DNS server: " + failed);
        facts = null;
        begun = false;
    }

    private Set<Door> doors(Plan plan, View view) {
        var doors = new HashSet<Door>();
        for (var address : settings.addresses()) {
            if (holds(plan, address)) {
                doors.add(
                        new Door(
                                new InetSocketAddress(address.toInetAddress(), NameServers.PORT),
                                false));
            }
        }
        var grant = view.grant(plan.self());
        if (grant != null && settings.openPort() != 0) {
            var open =
                    settings.openAddresses().isEmpty() && grant.payload().isConnector()
                            ? gateways(plan, grant.payload())
                            : settings.openAddresses();
            open.forEach(address ->
                    doors.add(
                            new Door(
                                    new InetSocketAddress(
                                            address.toInetAddress(), settings.openPort()),
                                    true)));
        }
        return doors;
    }

    private static List<IpAddress> gateways(Plan plan, NodeGrant grant) {
        return grant.podCidrs().stream()
                .map(Cidr::gateway)
                .filter(each -> holds(plan, each))
                .toList();
    }

    private static boolean holds(Plan plan, IpAddress address) {
        return plan.ip().values().stream()
                .anyMatch(each ->
                        each.resource() instanceof IpResource.Address held
                                && held.address().equals(address));
    }

    private void watch(DnsServer watched, DnsServer.Condition condition) {
        board.heartbeats().beat(PART);
        board.leave(
                new DnsServerState.Served(
                        watched, settings.server().resolve().zones().domain(), condition));
        say(
                board.faults(),
                condition.closed().entrySet().stream()
                        .map(door ->
                                ("the DNS server cannot listen on %s (%s): free that" + " port, or set selvedge.node.dns.%s")
                                        .formatted(
                                                NameServers.text(door.getKey().address()),
                                                door.getValue(),
                                                door.getKey().open()
                                                        ? "global"
                                                        : "enabled = off")));
        say(
                board.notes(),
                condition.upstreams().entrySet().stream()
                        .filter(each -> each.getValue() == Upstreams.State.LOOPS)
                        .map(each ->
                                ("the upstream DNS server %s forwards queries back" + " to this node: configure a different upstream in" + " selvedge.node.dns.forwards")
                                        .formatted(NameServers.text(each.getKey()))));
    }

    private static void say(Faults to, Stream<String> sentences) {
        var all = sentences.sorted().collect(Collectors.joining("; "));
        if (all.isEmpty()) {
            to.clear(PART);
        } else {
            to.say(PART, all);
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (server != null) {
            server.close();
        }
    }
}
