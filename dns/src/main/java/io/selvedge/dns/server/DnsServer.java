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
 * The name server of a node, on a thread of its own. It listens from the first {@link #serve} on.
 * Thread-safe; nothing blocks but {@link #close}.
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
     * How it is run.
     *
     * @param resolvConf the host's
     * @param batching off takes the JDK's sockets, as where Netty's library cannot be loaded
     * @param idle for how long a connection may go without a query
     */
    public record Settings(
            ResolveSettings resolve, Path resolvConf, boolean batching, Duration idle) {}

    /**
     * Where it listens, by UDP and TCP.
     *
     * @param open whether for strangers, in Fab-DNS's role; else for own pods and the host
     */
    public record Door(InetSocketAddress address, boolean open) {}

    /**
     * How it fares.
     *
     * @param closed why it does not listen at some doors; it goes on trying
     */
    public record Condition(
            Map<Door, String> closed,
            Map<InetSocketAddress, Upstreams.State> upstreams,
            boolean batching) {}

    /**
     * @param watcher told when its doors have changed, and every few seconds; must not block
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

    /** Answers by these facts from now on, at these doors and no others. */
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

    /** As {@link Responder#explain}. */
    public CompletableFuture<Resolution> explain(List<Question> tried) {
        var told = new CompletableFuture<Resolution>();
        return CompletableFuture.runAsync(
                        () -> responder.explain(tried, told::complete), sockets.loop())
                .thenCompose(_ -> told);
    }

    /** As {@link QueryLog#from}. */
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
                // Where another has the port of TCP, datagrams are answered all the same.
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
