// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.driver.Commands;
import io.selvedge.driver.Driver;
import io.selvedge.model.Cidr;
import io.selvedge.plan.Diff;
import io.selvedge.plan.HostConfig;
import io.selvedge.plan.IpResource;
import io.selvedge.plan.Planned;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Devices, addresses, routes, rules and settings of the kernel, through ip(8) and sysctl(8).
 *
 * <p>A setting is observed for the names given at construction, with the value it has, whoever gave
 * it; so a setting that is no longer planned keeps its value. A name that does not exist yet (of a
 * device to come) is not observed, and setting it fails until it does, after all else was made.
 */
public final class IpDriver implements Driver<IpResource> {
    /** The alias of the bridge that pods are attached to, since it is as planned. */
    public static final String PODS_ALIAS = "selvedge-pods";

    /** Each is answered by a line of JSON; that of rules by IPv4's only. */
    private static final String LOOK =
            """
            address show
            route show table all proto %d
            rule show
            route show table all proto kernel type unicast
            """
                    .formatted(IpBatch.PROTOCOL);

    private static final String FORWARDING_V6 = "net.ipv6.conf.all.forwarding";

    /** Lines of a batch that an error repeats. */
    private static final int TOLD_MAX = 20;

    private final Commands commands;
    private final SortedSet<String> sysctls;
    private final SortedSet<String> forwarders;
    private final ProbeNamespace probe;

    /** As last observed. */
    private List<IpResource.PodBridge> bridges = List.of();

    private List<Map<String, Object>> observed = List.of();

    /**
     * @param sysctls names of the settings that are looked at; others are, once they were planned
     * @param forwarders names of the devices that have to forward, until a difference says
     *     otherwise
     * @param probe where the probe pod goes
     */
    public IpDriver(
            Commands commands,
            SortedSet<String> sysctls,
            SortedSet<String> forwarders,
            ProbeNamespace probe) {
        this.probe = probe;
        this.commands = commands;
        this.sysctls = new TreeSet<>(sysctls);
        this.forwarders = new TreeSet<>(forwarders);
    }

    /** The names of all settings of the kernel that may be changed for a device that forwards. */
    public static List<String> settingsOf(String device) {
        return Stream.concat(
                        Forwarding.settings(device).keySet().stream(),
                        DeviceFaults.settings(device).stream())
                .toList();
    }

    @Override
    public String name() {
        return "ip";
    }

    @Override
    public SortedSet<String> observe() throws IOException {
        var found = new ArrayList<IpResource>();
        var seen = look();
        var links = IpListing.objects(seen.getFirst());
        IpListing.devices(links).forEach(found::add);
        observed = links;
        bridges = IpListing.podBridges(links).toList();
        for (var bridge : bridges) {
            if (new DetachedVeths(commands).of(bridge, links).isEmpty()) {
                found.add(bridge);
            }
        }
        for (var pod : IpListing.probePods(links).toList()) {
            if (probe.isWhole(pod)) {
                found.add(pod);
            }
        }
        var routes = IpListing.objects(seen.get(1));
        IpListing.routes(routes).forEach(found::add);
        IpListing.edgeRoutes(routes).forEach(found::add);
        IpListing.uplinkRoutes(routes).forEach(found::add);
        IpListing.rules(IpListing.objects(seen.get(2)), false).forEach(found::add);
        if (IpListing.isV6Known()) {
            IpListing.rules(list("-6", "-d", "rule", "show"), true).forEach(found::add);
        }
        var values = settings();
        var impairments = impairments(links, seen, values);
        Forwarding.among(forwarders, values)
                .filter(each -> impairments.spare(each.device()))
                .forEach(found::add);
        values.forEach((name, value) -> {
            if (sysctls.contains(name)) {
                found.add(new IpResource.Sysctl(name, value));
            }
        });
        return found.stream().map(IpResource::key).collect(Collectors.toCollection(TreeSet::new));
    }

    @Override
    public void apply(Diff<IpResource> diff) throws IOException {
        forwarders.removeIf(each -> diff.remove().contains(new IpResource.Forwarder(each).key()));
        for (var planned : diff.add()) {
            if (planned.resource() instanceof IpResource.Forwarder(var device)) {
                forwarders.add(device);
            }
        }
        if (diff.isEmpty()) {
            return;
        }
        var links = links();
        for (var planned : diff.add()) {
            if (planned.resource() instanceof IpResource.PodBridge pods
                    && IpListing.isOfAnother(links, pods)) {
                throw new IOException(
                        "the bridge %s belongs to another network, whose pods it serves: set cni.bridge"
                                        .formatted(pods.name())
                                + " to another name, or remove that network");
            }
        }
        var batch = IpBatch.of(withoutReplaced(diff), IpListing.bridges(links));
        batch(batch.devices());
        var early = ofLinks(links);
        if (!early.isEmpty()) { // What fails of these keeps nothing from being closed, and is told
            // last.
            commands.attempt(
                    Map.of(),
                    String.join("\n", early) + "\n",
                    List.of("ip", "-force", "-batch", "-"));
        }
        write(DeviceFaults.v6Enabled(diff));
        batch(batch.first());
        probe(diff);
        for (var planned : diff.add()) {
            if (planned.resource() instanceof IpResource.PodBridge pods) {
                new DetachedVeths(commands).plugIn(pods, links);
            }
        }
        rules(batch.rules4(), diff, false);
        rules(batch.rules6(), diff, true);
        batch(batch.last());
        for (var planned : diff.add()) {
            if (planned.resource() instanceof IpResource.Sysctl(var name, _)) {
                sysctls.add(name);
            }
        }
        if (batch.sysctls().stream().anyMatch(each -> each.startsWith(FORWARDING_V6 + "="))) {
            keepRouterAdvertisements();
        }
        // A device that is yet to come takes the defaults.
        var absent =
                forwarders.stream()
                        .filter(device ->
                                links.stream().noneMatch(link -> device.equals(link.get("ifname"))))
                        .flatMap(device -> settingsOf(device).stream())
                        .toList();
        write(
                batch.sysctls().stream()
                        .filter(each -> !absent.contains(each.split("=", 2)[0]))
                        .toList());
        if (diff.add().stream()
                .map(Planned::resource)
                .anyMatch(each ->
                        each instanceof IpResource.Forwarder
                                || each instanceof IpResource.PodBridge)) {
            mend();
        }
    }

    /** Last, for it is of devices as the rest has left them. */
    private void mend() throws IOException {
        var seen = look();
        var links = IpListing.objects(seen.getFirst());
        var impairments = impairments(links, seen, settings());
        batch(forwarders.stream().flatMap(each -> impairments.ofBridge(each).stream()).toList());
        write(forwarders.stream().flatMap(each -> impairments.sysctls(each).stream()).toList());
        batch(ofLinks(links));
    }

    private List<String> ofLinks(List<Map<String, Object>> links) {
        return forwarders.stream()
                .flatMap(each -> DeviceFaults.ofLinks(links, each).stream())
                .toList();
    }

    private List<String> look() throws IOException {
        return commands.run(LOOK, "ip", "-j", "-d", "-batch", "-").lines().toList();
    }

    private DeviceFaults impairments(
            List<Map<String, Object>> links, List<String> seen, Map<String, String> values)
            throws IOException {
        return new DeviceFaults(
                links, IpListing.objects(seen.get(3)), values, sysctls.contains(FORWARDING_V6));
    }

    private void write(List<String> settings) throws IOException {
        if (!settings.isEmpty()) {
            var command = new ArrayList<>(List.of("sysctl", "-q", "-w"));
            command.addAll(settings);
            commands.run("", command.toArray(String[]::new));
        }
    }

    /** Another's route or rule may take packets of some pods alone, and no probe need show it. */
    @Override
    public @Nullable String hindrance() throws IOException {
        var others = new ArrayList<>(intruders("-4"));
        if (IpListing.isV6Known()) {
            others.addAll(intruders("-6"));
        }
        if (!others.isEmpty()) {
            return "somebody else's route takes packets of pods away: 'ip route del %s table %d' removes it"
                    .formatted(others.getFirst(), HostConfig.PATH_TABLE);
        }
        for (var pods : bridges) {
            var astray = new DetachedVeths(commands).astray(pods, observed);
            if (astray != null) {
                return astray;
            }
            for (boolean v6 : pods.podCidrs().stream().map(Cidr::isV6).distinct().toList()) {
                var family = v6 ? "-6" : "-4";
                var said =
                        ForeignRoutes.first(
                                pods,
                                list(family, "-d", "rule", "show"),
                                list(family, "route", "show"),
                                v6);
                if (said != null) {
                    return said;
                }
            }
        }
        return null;
    }

    /** Without any route there is no such table, which is an error to ip(8), and half an answer. */
    private List<String> intruders(String family) throws IOException {
        var table = Integer.toString(HostConfig.PATH_TABLE);
        var command = List.of("ip", "-j", family, "route", "show", "table", table);
        var listed = commands.attempt(Map.of(), "", command);
        return listed.exit() == 0
                ? IpListing.intruders(IpListing.objects(listed.stdout()), family.equals("-6"))
                : List.of();
    }

    /** A bridge with other addresses, or a route with another hop, is not taken away besides. */
    private static Diff<IpResource> withoutReplaced(Diff<IpResource> diff) {
        var remove = new TreeSet<>(diff.remove());
        if (diff.add().stream().anyMatch(each -> each.resource() instanceof IpResource.PodBridge)) {
            remove.removeIf(key -> IpKeys.parse(key) instanceof IpResource.PodBridge);
        }
        for (var planned : diff.add()) {
            if (planned.resource() instanceof IpResource.EdgeRoute(var to, _)) {
                // Invariant: '!' follows ' '.
                remove.subSet("edge " + to + " ", "edge " + to + "!").clear();
            } else if (planned.resource() instanceof IpResource.UplinkRoute(var to, var table, _)) {
                var place = "uplink " + to + " table " + table;
                remove.subSet(place + " ", place + "!").clear();
            }
        }
        return new Diff<>(remove, diff.add());
    }

    /** Jumps come last, for they follow from all other rules. */
    private void rules(List<String> lines, Diff<IpResource> diff, boolean v6) throws IOException {
        var family = v6 ? "-6" : "-4";
        batch(lines, family);
        var changed =
                Stream.concat(
                        diff.add().stream().map(Planned::resource),
                        diff.remove().stream().map(IpKeys::parse));
        if (!lines.isEmpty()
                || changed.anyMatch(
                        each -> each instanceof IpResource.Precedence(var to) && to.isV6() == v6)) {
            batch(new GotoRules(list(family, "-d", "rule", "show"), v6).lines(), family);
        }
    }

    private void probe(Diff<IpResource> diff) throws IOException {
        for (var planned : diff.add()) {
            if (planned.resource() instanceof IpResource.ProbePod pod) {
                probe.make(pod);
                return;
            }
        }
        for (var key : diff.remove()) {
            if (IpKeys.parse(key) instanceof IpResource.ProbePod) {
                probe.remove();
            }
        }
    }

    private List<Map<String, Object>> links() throws IOException {
        return list("-d", "address", "show");
    }

    private List<Map<String, Object>> list(String... arguments) throws IOException {
        return IpListing.objects(commands.run("", ip("-j", arguments)));
    }

    private void batch(List<String> lines, String... family) throws IOException {
        if (lines.isEmpty()) {
            return;
        }
        var command = new ArrayList<>(List.of("ip"));
        command.addAll(List.of(family));
        command.addAll(List.of("-batch", "-"));
        var input = String.join("\n", lines) + "\n";
        var output = commands.attempt(Map.of(), input, command);
        if (output.exit() != 0) {
            throw new IOException(
                    "%s (of: %s); if something of another owner is in the way, remove it"
                            .formatted(
                                    commands.failed(command, output).getMessage(),
                                    String.join(
                                            " | ",
                                            lines.subList(0, Math.min(lines.size(), TOLD_MAX)))));
        }
    }

    /** A host that forwards IPv6 hears its routers no more, unless told to (accept_ra = 2). */
    private void keepRouterAdvertisements() throws IOException {
        var command = List.of("sysctl", "-a", "-r", "^net\\.ipv6\\.conf\\..*\\.accept_ra$");
        var hearing =
                commands.attempt(Map.of(), "", command)
                        .stdout()
                        .lines()
                        .filter(line -> line.endsWith(" = 1"))
                        .map(line -> line.replace(" = 1", "=2"))
                        .toList();
        write(hearing);
    }

    private Map<String, String> settings() throws IOException {
        var command = new ArrayList<>(List.of("sysctl"));
        command.addAll(sysctls);
        for (var device : forwarders) {
            command.addAll(settingsOf(device));
        }
        if (command.size() == 1) {
            return Map.of();
        }
        var values = new TreeMap<String, String>();
        // Exit code and complaints are about names that do not exist (yet): they have no value.
        commands.attempt(Map.of(), "", command)
                .stdout()
                .lines()
                .filter(line -> line.contains(" = "))
                .map(line -> line.split(" = ", 2))
                .forEach(part -> values.put(part[0], part[1].strip()));
        return values;
    }

    private static String[] ip(String option, String... arguments) {
        var command = new ArrayList<>(List.of("ip", option));
        command.addAll(List.of(arguments));
        return command.toArray(String[]::new);
    }
}
