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
 * An edge that FabEdge has served. Its bridge stays, and so do the pods on it, with their
 * addresses. Whatever interrupts either way, the same again goes on.
 *
 * @param kept the folder for what is put aside
 */
public record FabEdgeHost(Commands host, Path confDir, Path ipamDir, Path kept) {
    private static final String NETWORK = "fabedge";
    private static final String CONFLIST = "fabedge.conflist";
    private static final String SETS = "ipsets";
    private static final String TABLE = "220";
    private static final List<String> FAMILIES = List.of("-4", "-6");
    private static final int FILE_MAX = 16 << 20;

    /** How its pods are attached. */
    public record Attachment(String bridge, SortedSet<Cidr> podCidrs) {}

    /** One of the four sets of iptables that a host can have. */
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

    /** Whether its things were put aside, or that was begun. */
    public boolean isAdopted() {
        return Files.exists(kept.resolve(CONFLIST));
    }

    /** Whether its conflist is where the runtime looks. */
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
                    file + " names no bridge, or no subnet: it is not as FabEdge writes it");
        }
        return new Attachment(bridge.get(), cidrs);
    }

    /** Whether a pod has this address. */
    public boolean hasGiven(IpAddress address) {
        return Files.exists(ipamDir.resolve(NETWORK).resolve(address.toString()));
    }

    /** Takes its routes, policies, chains, sets and conflist away, and its leases over. */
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
            said("ipset", "destroy", line.split(" ", -1)[1]); // One that a chain needs stays.
        }
        said("ip", "link", "del", "dev", "fabedge-dummy0");
        moveLeases(NETWORK, HostConfig.NETWORK);
        AtomicFile.delete(confDir.resolve(CONFLIST));
    }

    /** Once all of Selvedge's but the bridge is gone. */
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

    /** One that is gone already, or whose gateway is, holds no other up. */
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

    /** host-local files by the network's name, and frees by the container's. */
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

    /** Nothing where the kernel has nothing of the kind; a program that is missing throws. */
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
