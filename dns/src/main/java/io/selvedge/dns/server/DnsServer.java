// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.server;

import io.selvedge.dns.message.Question;
import io.selvedge.dns.resolve.DnsCounts;
import io.selvedge.dns.resolve.QueryLog;
import io.selvedge.dns.resolve.Resolution;
import io.selvedge.dns.resolve.ResolveSettings;
import io.selvedge.dns.resolve.Responder;
import io.selvedge.dns.resolve.Upstreams;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.service.ServiceFacts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * The DNS server of a node. It runs on its own thread and starts listening with the first call to {@link #serve}. Thread-safe; only {@link #close} blocks.
 */
public final class DnsServer implements AutoCloseable {
    private static final long LOOK_SECONDS = 5;

    private final Settings settings;
    private final BiConsumer<DnsServer, Condition> watcher;
    private final Sockets sockets;
    private final DnsCounts counts = new DnsCounts();
    private final Responder responder;
    private final ClientAdmission reception;
    private final Map<Door, List<Sockets.Listening>> listening = new HashMap<>();
    private Set<Door> wanted = Set.of();

    /**
     * The settings of the DNS server.
     * @param resolvConf the path of the host's resolv.conf
     * @param batching whether to use native epoll with batched UDP I/O; the JDK's sockets are used if this is false or Netty's native library cannot be loaded
     * @param idle the time after which a TCP connection without queries is closed
     */
    public record Settings(
            ResolveSettings resolve, Path resolvConf, boolean batching, Duration idle) {}

    /**
     * An address on which the DNS server listens over UDP and TCP.
     * @param external whether the endpoint serves external clients, as FabEdge's Fab-DNS does; otherwise it serves only local pods and the host
     */
    public record Door(InetSocketAddress address, boolean open) {}

    /**
     * The status of the DNS server.
     * @param bindErrors the error for each endpoint on which the server cannot listen; the server keeps retrying
     */
    public record Condition(
            Map<Door, String> closed,
            Map<InetSocketAddress, Upstreams.State> upstreams,
            boolean batching) {}

    /**
     * Creates a server that does not listen yet.
     * @param watcher receives the status when the endpoints change and every five seconds; it must not block
     */
    public DnsServer(
            Settings settings, ServiceFacts facts, BiConsumer<DnsServer, Condition> watcher) {
        this.settings = settings;
        this.watcher = watcher;
        this.sockets = new Sockets(settings.batching());
        this.responder =
                new Responder(settings.resolve(), facts, new SocketResolverIo(sockets), counts);
        this.reception = new ClientAdmission(responder, counts);
        var _ =
                sockets.loop()
                        .scheduleWithFixedDelay(
                                this::look, LOOK_SECONDS, LOOK_SECONDS, TimeUnit.SECONDS);
    }

    /**
     * Updates the data from which queries are answered, and listens on exactly the given endpoints. The change is applied asynchronously.
     */
    public void serve(ServiceFacts facts, Set<Door> doors) {
        sockets.loop()
                .execute(() -> {
                    responder.believe(facts);
                    var grant = facts.view().grant(facts.plan().self());
                    var host =
                            settings.resolve().zones().addresses().stream().map(IpAddress::asCidr);
                    reception.admit(
                            Stream.concat(
                                            host,
                                            grant == null
                                                    ? Stream.of()
                                                    : grant.payload().podCidrs().stream())
                                    .toList());
                    if (!doors.equals(wanted)) {
                        wanted = Set.copyOf(doors);
                        look();
                    }
                });
    }

    public DnsCounts counts() {
        return counts;
    }

    /**
     * Runs {@link Responder#explain} on the server's thread.
     */
    public CompletableFuture<Resolution> explain(List<Question> tried) {
        var told = new CompletableFuture<Resolution>();
        return CompletableFuture.runAsync(
                        () -> responder.explain(tried, told::complete), sockets.loop())
                .thenCompose(_ -> told);
    }

    /**
     * Runs {@link QueryLog#from} on the server's thread.
     */
    public CompletableFuture<List<QueryLog.Entry>> log(long from) {
        return CompletableFuture.supplyAsync(() -> responder.log().from(from), sockets.loop());
    }

    private void look() {
        var servers = NameServers.read(settings.resolvConf());
        if (servers != null) {
            responder
                    .upstreams()
                    .ofHost(
                            servers.stream()
                                    .filter(each -> !wanted.contains(new Door(each, false)))
                                    .toList());
        }
        listening.forEach((door, channels) -> {
            if (!wanted.contains(door)) {
                channels.forEach(Sockets.Listening::end);
            }
        });
        listening.keySet().retainAll(wanted);
        var closed = new HashMap<Door, String>();
        for (var door : wanted) {
            var channels = listening.computeIfAbsent(door, _ -> new ArrayList<>());
            try {
                // UDP is still served if another program is using the TCP port.
                if (channels.isEmpty()) {
                    channels.add(sockets.listenUdp(door, reception));
                }
                if (channels.size() == 1) {
                    channels.add(
                            sockets.listenTcp(
                                    door.address(),
                                    connection ->
                                            DnsTcpHandler.of(
                                                    reception,
                                                    connection,
                                                    door.open(),
                                                    settings.idle())));
                }
            } catch (IOException | RuntimeException refused) {
                closed.put(door, String.valueOf(refused.getMessage()));
            }
        }
        watcher.accept(
                this, new Condition(closed, responder.upstreams().states(), sockets.isBatching()));
    }

    @Override
    public void close() {
        sockets.close();
    }
}
