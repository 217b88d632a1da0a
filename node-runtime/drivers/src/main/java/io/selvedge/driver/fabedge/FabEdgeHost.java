// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.fabedge;

import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.Commands;
import io.selvedge.file.BoundedFile;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.HostConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Migrates an edge host from FabEdge to Selvedge, and back. The pod bridge stays in place, and its pods retain their addresses. An interrupted migration or rollback can be resumed by running it again.
 * @param kept the directory for the backup of FabEdge's state
 */
public record FabEdgeHost(Commands host, Path confDir, Path ipamDir, Path kept) {
    private static final String NETWORK = "fabedge";
    private static final String CONFLIST = "fabedge.conflist";
    private static final String SETS = "ipsets";
    private static final String TABLE = "220";
    private static final List<String> FAMILIES = List.of("-4", "-6");
    private static final int FILE_MAX = 16 << 20;

    /**
     * The bridge and pod CIDRs from FabEdge's CNI configuration.
     */
    public record Attachment(String bridge, SortedSet<Cidr> podCidrs) {}

    /**
     * One of the four iptables rule sets that a host can have: the nft or legacy backend, for IPv4 or IPv6.
     */
    private record Tables(String backend, String family) {
        String program() {
            return "xtables-" + backend + "-multi";
        }

        String file() {
            return family + "-" + backend;
        }
    }

    private static final List<Tables> TABLES =
            Stream.of("nft", "legacy")
                    .flatMap(backend ->
                            Stream.of("iptables", "ip6tables")
                                    .map(family -> new Tables(backend, family)))
                    .toList();

    /**
     * Returns whether FabEdge's state has been backed up, which means that the migration has started or finished.
     */
    public boolean isAdopted() {
        return Files.exists(kept.resolve(CONFLIST));
    }

    /**
     * Returns whether FabEdge's conflist is in the CNI configuration directory.
     */
    public boolean isAttaching() {
        return Files.exists(confDir.resolve(CONFLIST));
    }

    public Attachment attachment() throws IOException {
        var file = (isAdopted() ? kept : confDir).resolve(CONFLIST);
        var text = BoundedFile.text(file, FILE_MAX);
        var bridge =
                values(text, "bridge").findFirst().filter(name -> name.matches("[\\w.-]{1,15}"));
        var cidrs = new TreeSet<>(values(text, "subnet").map(Cidr::parse).toList());
        if (bridge.isEmpty() || cidrs.isEmpty()) {
            throw new IOException(
                    file + " is not a valid FabEdge CNI configuration: the bridge or" + " subnet is missing");
        }
        return new Attachment(bridge.get(), cidrs);
    }

    /**
     * Returns whether FabEdge has leased this address to a pod.
     */
    public boolean hasGiven(IpAddress address) {
        return Files.exists(ipamDir.resolve(NETWORK).resolve(address.toString()));
    }

    /**
     * Backs up FabEdge's state, removes its routes, XFRM policies, iptables chains, ipsets and conflist, and takes over its IPAM leases.
     */
    public void adopt() throws IOException {
        if (!isAdopted()) {
            putAside();
        }
        for (var family : FAMILIES) {
            routes(family, "del");
        }
        for (var cidr : attachment().podCidrs()) {
            for (var end : List.of("src", "dst")) {
                said("ip", "xfrm", "policy", "deleteall", end, cidr.toString());
            }
        }
        for (var tables : TABLES) {
            load(tables, chains(tables).removal());
        }
        for (var line : read(SETS).lines().filter(each -> each.startsWith("create ")).toList()) {
            said("ipset", "destroy", line.split(" ", -1)[1]); // An ipset that a chain still uses is not
                                                              // destroyed.
        }
        said("ip", "link", "del", "dev", "fabedge-dummy0");
        moveLeases(NETWORK, HostConfig.NETWORK);
        AtomicFile.delete(confDir.resolve(CONFLIST));
    }

    /**
     * Restores FabEdge's state from the backup. Call this after removing all of Selvedge's state except the pod bridge.
     */
    public void giveBack() throws IOException {
        if (!read(SETS).isEmpty()) {
            host.run(read(SETS), "ipset", "-exist", "restore");
        }
        for (var tables : TABLES) {
            if (!read(tables.file()).isEmpty()) {
                load(tables, chains(tables).removal() + read(tables.file()));
            }
        }
        for (var family : FAMILIES) {
            routes(family, "replace");
        }
        moveLeases(HostConfig.NETWORK, NETWORK);
        AtomicFile.write(confDir.resolve(CONFLIST), read(CONFLIST));
        AtomicFile.delete(kept.resolve(CONFLIST));
    }

    private void putAside() throws IOException {
        for (var family : FAMILIES) {
            AtomicFile.write(
                    kept.resolve("routes" + family),
                    said("ip", family, "route", "show", "table", TABLE));
        }
        for (var tables : TABLES) {
            AtomicFile.write(kept.resolve(tables.file()), chains(tables).restoration());
        }
        AtomicFile.write(
                kept.resolve(SETS),
                said("ipset", "save")
                        .lines()
                        .filter(line -> line.matches("\\w+ FABEDGE-.*"))
                        .map(line -> line + "\n")
                        .collect(Collectors.joining()));
        AtomicFile.write(
                kept.resolve(CONFLIST), BoundedFile.text(confDir.resolve(CONFLIST), FILE_MAX));
    }

    /**
     * Applies an {@code ip route} verb to every backed-up route. A route that fails, because it or its gateway no longer exists, does not block the other routes.
     */
    private void routes(String family, String verb) throws IOException {
        var batch =
                read("routes" + family)
                        .lines()
                        .map(route ->
                                "route %s %s table %s\n"
                                        .formatted(verb, route.replace(" linkdown", ""), TABLE))
                        .collect(Collectors.joining());
        host.attempt(Map.of(), batch, List.of("ip", family, "-force", "-batch", "-"));
    }

    private FabEdgeChains chains(Tables tables) throws IOException {
        return FabEdgeChains.in(said(tables.program(), tables.family() + "-save"));
    }

    private void load(Tables tables, String script) throws IOException {
        if (!script.isEmpty()) {
            host.run(script, tables.program(), tables.family() + "-restore", "--noflush", "--wait");
        }
    }

    /**
     * Moves host-local leases to another network name. The plugin stores leases by network name but releases them by container ID, so the moved leases can still be released.
     */
    private void moveLeases(String from, String to) throws IOException {
        if (!Files.isDirectory(ipamDir.resolve(from))) {
            return;
        }
        var folder = Files.createDirectories(ipamDir.resolve(to));
        try (var leases = Files.list(ipamDir.resolve(from))) {
            for (var lease : leases.toList()) {
                Files.move(
                        lease, folder.resolve(lease.getFileName()), StandardCopyOption.ATOMIC_MOVE);
            }
        }
        Files.delete(ipamDir.resolve(from));
    }

    /**
     * Returns the standard output of a command, which is empty if the kernel lacks the feature.
     * @throws IOException if the program is not installed
     */
    private String said(String... command) throws IOException {
        return host.attempt(Map.of(), "", List.of(command)).stdout();
    }

    private String read(String name) throws IOException {
        return BoundedFile.text(kept.resolve(name), FILE_MAX);
    }

    private static Stream<String> values(String json, String field) {
        return Pattern.compile("\"" + field + "\"\\s*:\\s*\"([^\"]+)\"")
                .matcher(json)
                .results()
                .map(each -> each.group(1));
    }
}
