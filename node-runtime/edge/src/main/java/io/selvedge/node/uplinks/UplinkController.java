// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.uplinks;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.BoundedFile;
import io.selvedge.model.EnumNames;
import io.selvedge.model.IpAddress;
import io.selvedge.node.paths.IkeProber;
import io.selvedge.node.paths.UdpIkeProber;
import io.selvedge.node.replication.AddressScanSchedule;
import io.selvedge.node.replication.UnderlayAddresses;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.node.settings.UplinkSettings;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.node.status.UplinkState;
import io.selvedge.node.status.UplinkState.Use;
import io.selvedge.paths.Health;
import io.selvedge.paths.IkeProbe;
import io.selvedge.paths.select.UplinkSelector;
import io.selvedge.paths.select.UplinkSelector.Offer;
import io.selvedge.paths.select.UplinkSelector.Watching;
import io.selvedge.plan.HostNetwork;
import io.selvedge.plan.Nat64;
import io.selvedge.plan.PeerPlan;
import io.selvedge.plan.Uplink;
import io.selvedge.plan.UplinkChoice;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Discovers, meters and probes the host's uplinks, and uses {@link UplinkSelector} to choose the uplink for tunnels. If no uplinks are configured, the best default route of each IP family is treated as an uplink. Thread-safe.
 */
public final class UplinkController implements AutoCloseable {
    private static final String PART = "uplinks";

    /**
     * The maximum number of IKE endpoints probed per uplink. Connectors come first, and public peers are added in case the connectors are down.
     */
    private static final int DOORS = 3;

    /**
     * The number of rounds that tunnels get to move off an uplink with an exhausted data budget without losing packets.
     */
    private static final int GRACE = 3;

    private final UplinkSettings settings;
    private final UnderlayAddresses host;
    private final AddressScanSchedule looks;
    private final StatusRegistry board;
    private final Path choiceFile;
    private final Map<String, UplinkMeter> meters = new HashMap<>();
    private final Map<Uplink, IkeProber> knockers = new HashMap<>();
    private final Map<Uplink, Integer> spentRounds = new HashMap<>();
    private final Nat64Search search = new Nat64Search();
    private @Nullable UplinkSelector watch;
    private List<Uplink> present = List.of();
    private HostNetwork near = HostNetwork.UNKNOWN;
    private String noted = "";

    /**
     * Creates a controller for the uplinks in the node's settings.
     * @param changes a counter that increases whenever the host's interfaces, addresses or routes may have changed
     */
    public UplinkController(NodeSettings node, LongSupplier changes, StatusRegistry board) {
        this.settings = node.uplinks();
        this.host = UnderlayAddresses.besides(node);
        this.looks = new AddressScanSchedule(changes);
        this.board = board;
        this.choiceFile = node.dataDir().resolve("uplink");
        for (var each : settings.named()) {
            if (each.budget() != null) {
                meters.put(
                        each.device(),
                        new UplinkMeter(each.device(), each.budget(), node.dataDir()));
            }
        }
    }

    /**
     * Runs one round of uplink selection and returns the current choice. Must be called once per second, and once before the first plan is computed.
     */
    public synchronized UplinkChoice next() {
        look();
        var usable = present.stream().filter(each -> !isSpent(each.device())).toList();
        var offers = usable.size() < 2 ? List.<Offer>of() : offers(usable);
        var choosing = watch();
        var knocks =
                choosing.next(
                        offers.isEmpty()
                                ? usable.stream()
                                        .map(each -> new Offer(each, Watching.IN_DOUBT, List.of()))
                                        .toList()
                                : offers,
                        !offers.isEmpty() && isInDoubt());
        knock(knocks);
        var chosen = choosing.chosen();
        var taken =
                Stream.concat(
                                Stream.ofNullable(chosen),
                                Stream.ofNullable(chosen).flatMap(this::siblings))
                        .toList();
        boolean spent =
                usable.isEmpty()
                        && settings.named().stream().anyMatch(each -> isSpent(each.device()));
        var way =
                new UplinkChoice(
                        taken,
                        isManaged() ? present : List.of(),
                        chosen == null ? null : nat64(chosen),
                        spent,
                        barred());
        if (isManaged()) {
            tell(chosen, spent);
        }
        return way;
    }

    private List<IpAddress> barred() {
        var spent = present.stream().filter(each -> isSpent(each.device())).toList();
        spentRounds.keySet().retainAll(spent);
        spent.forEach(each -> spentRounds.merge(each, 1, Integer::sum));
        return spent.stream()
                .filter(each -> spentRounds.getOrDefault(each, 0) > GRACE)
                .map(Uplink::address)
                .toList();
    }

    private boolean isManaged() {
        return !settings.named().isEmpty();
    }

    private boolean isSpent(String device) {
        var meter = meters.get(device);
        return meter != null && meter.isSpent();
    }

    private void look() {
        try {
            if (looks.isDue()) {
                var all = host.uplinks();
                near = all.size() > 1 ? host.prefixes() : HostNetwork.UNKNOWN;
                present =
                        isManaged()
                                ? settings.named().stream()
                                        .flatMap(named ->
                                                all.stream()
                                                        .filter(each ->
                                                                each.device()
                                                                        .equals(named.device())))
                                        .toList()
                                : Stream.of(false, true)
                                        .flatMap(v6 ->
                                                all.stream()
                                                        .filter(each -> each.address().isV6() == v6)
                                                        .limit(1))
                                        .toList();
            }
            for (var meter : meters.values()) {
                meter.look(LocalDate.now(ZoneOffset.UTC));
            }
            board.notes().clear("meters");
        } catch (IOException failed) {
            looks.failed();
            board.notes()
                    .say("meters", "failed to read the uplinks or to save their data usage: " + failed);
        }
    }

    /**
     * Returns the selector, and creates it on first use from the saved choice, so that a restarted node stays on the uplink that its tunnels use.
     */
    private UplinkSelector watch() {
        if (watch == null) {
            try {
                noted = isManaged() ? BoundedFile.text(choiceFile, 256) : "";
            } catch (IOException none) {
                noted = "";
            }
            watch =
                    new UplinkSelector(
                            present.stream()
                                    .filter(each -> each.words().equals(noted))
                                    .findFirst()
                                    .orElse(null));
        }
        return watch;
    }

    private Stream<Uplink> siblings(Uplink one) {
        return present.stream()
                .filter(each ->
                        each.address().isV6() != one.address().isV6()
                                && (!isManaged() || each.device().equals(one.device())));
    }

    /**
     * Returns the NAT64 prefix for an IPv6-only uplink, or null if the uplink also has IPv4 or no prefix is known.
     */
    private @Nullable Nat64 nat64(Uplink one) {
        if (!one.address().isV6() || siblings(one).findAny().isPresent()) {
            return null;
        }
        return settings.nat64() == null ? search.now() : settings.nat64();
    }

    /**
     * Returns the uplinks that have an address family in which a connector can be reached.
     */
    private List<Offer> offers(List<Uplink> usable) {
        var peers =
                peers().filter(peer ->
                                peer.via() == PeerPlan.Via.DIRECT
                                        && peer.detours().punch() == null
                                        && UplinkChoice.leaves(peer, near))
                        .sorted(Comparator.comparing(PeerPlan::daemon))
                        .toList();
        var offers = new ArrayList<Offer>();
        for (var uplink : usable) {
            var nat64 = nat64(uplink);
            if (doors(
                            peers.stream().filter(peer -> peer.daemon() == PeerPlan.Daemon.RELAY),
                            uplink,
                            nat64)
                    .findAny()
                    .isPresent()) {
                var watching =
                        meters.containsKey(uplink.device())
                                ? Watching.METERED
                                : isManaged() ? Watching.ALWAYS : Watching.IN_DOUBT;
                offers.add(
                        new Offer(
                                uplink,
                                watching,
                                doors(peers.stream(), uplink, nat64).limit(DOORS).toList()));
            }
        }
        return offers;
    }

    private static Stream<IkeProbe> doors(
            Stream<PeerPlan> peers, Uplink by, @Nullable Nat64 nat64) {
        return peers.flatMap(peer -> Stream.ofNullable(peer.toMain()))
                .flatMap(connection ->
                        Stream.ofNullable(
                                        UplinkChoice.reached(
                                                connection.remoteAddresses(), by, nat64))
                                .map(address ->
                                        new IkeProbe(address, connection.remotePorts().getLast())));
    }

    private Stream<PeerPlan> peers() {
        return Optional.ofNullable(board.decided()).stream()
                .flatMap(decided -> decided.plan().peers().values().stream());
    }

    /**
     * Returns whether none of the tunnels to connectors is healthy.
     */
    private boolean isInDoubt() {
        return peers().filter(peer -> peer.daemon() == PeerPlan.Daemon.RELAY)
                .flatMap(peer -> Stream.ofNullable(board.tunnels().health().get(peer.name())))
                .noneMatch(known -> known.health() == Health.CARRIES);
    }

    private void knock(Map<Uplink, List<IkeProbe>> knocks) {
        for (var gone :
                knockers.keySet().stream().filter(each -> !present.contains(each)).toList()) {
            Objects.requireNonNull(knockers.remove(gone)).close();
        }
        knocks.forEach((uplink, doors) ->
                doors.forEach(door ->
                        knockers.computeIfAbsent(
                                        uplink,
                                        _ ->
                                                new UdpIkeProber(
                                                        uplink.address(),
                                                        answering -> answered(uplink, answering)))
                                .knock(door)));
    }

    private synchronized void answered(Uplink by, IkeProbe door) {
        watch().answered(by, door);
    }

    private void tell(@Nullable Uplink chosen, boolean spent) {
        var states = new ArrayList<UplinkState>();
        for (var named : settings.named()) {
            var device = named.device();
            boolean carries = chosen != null && chosen.device().equals(device);
            IpAddress address =
                    Stream.concat(Stream.ofNullable(chosen), present.stream())
                            .filter(each -> each.device().equals(device))
                            .map(Uplink::address)
                            .findFirst()
                            .orElse(null);
            var waiting =
                    states.stream().anyMatch(each -> each.use() == Use.CARRIES)
                            ? Use.STANDBY
                            : Use.FAILING;
            var use =
                    carries
                            ? Use.CARRIES
                            : isSpent(device) ? Use.SPENT : address == null ? Use.DOWN : waiting;
            var meter = meters.get(device);
            states.add(
                    new UplinkState(
                            device,
                            use,
                            address,
                            named.budget(),
                            meter == null ? null : meter.usage()));
        }
        board.leave(states);
        var amiss =
                states.stream()
                        .filter(each -> each.use() != Use.CARRIES && each.use() != Use.STANDBY)
                        .map(each -> each.device() + " is " + EnumNames.lower(each.use()))
                        .collect(Collectors.joining(", "));
        if (chosen == null) {
            board.faults()
                    .say(
                            PART,
                            amiss
                                    + (spent
                                            ? "; tunnels cannot leave the site until another" + " uplink is available, the data budget resets, or" + " the budget in selvedge.node.uplinks is increased"
                                            : "; falling back to the host's own routes; check" + " selvedge.node.uplinks"));
        } else {
            board.faults().clear(PART);
            note(chosen);
        }
        if (chosen == null || amiss.isEmpty()) {
            board.notes().clear(PART);
        } else {
            var doubt = isInDoubt() ? ", but no connector responds on that uplink" : "";
            board.notes()
                    .say(PART, "%s; tunnels use %s%s".formatted(amiss, chosen.device(), doubt));
        }
    }

    private void note(Uplink chosen) {
        try {
            if (!chosen.words().equals(noted)) {
                AtomicFile.write(choiceFile, chosen.words());
                noted = chosen.words();
            }
        } catch (IOException full) {
            // Without the saved choice, a restarted node selects an uplink again.
        }
    }

    @Override
    public synchronized void close() {
        knockers.values().forEach(IkeProber::close);
    }
}
