// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.process;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.disk.AtomicFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What systemd is told on a node's machine: a unit that closes it before any network is up, and the
 * node; and that addresses of pods are free after a boot, for none of these lives on. While they
 * are there, the IKE daemon of the strongSwan package, which the package leaves enabled, does not
 * start and take its ports.
 *
 * @param root the machine's root folder, as seen from here
 */
public record Units(Path root) {
    private static final String FOLDER = "etc/systemd/system";
    private static final String DROP_INS = ".service.d";
    private static final String NODE = "selvedge.service";
    private static final String FILTER = "selvedge-filter.service";

    private static final Pattern SPECIAL = Pattern.compile("[\\s\"'`\\\\$%;&|<>()*?\\[]");

    /** Units that would start another IKE daemon. */
    private static final List<String> OTHERS =
            List.of("strongswan.service", "strongswan-starter.service", "ipsec.service");

    /** By wish, the unit that it has. */
    private static final Map<String, String> WANTS =
            Map.of("sysinit.target.wants", FILTER, "multi-user.target.wants", NODE);

    /**
     * Writes them, over what is there.
     *
     * @param bootFilter the file that nft(8) loads
     * @param leases where host-local keeps the addresses of pods, none of which outlives a boot
     * @param command starts the node
     */
    public void write(Path bootFilter, Path leases, List<String> command) throws IOException {
        Stream.concat(Stream.of(bootFilter, leases).map(Path::toString), command.stream())
                .filter(word -> SPECIAL.matcher(word).find())
                .findFirst()
                .ifPresent(word -> {
                    throw new CommandException(
                            ExitCode.USAGE,
                            "'%s' has a character that systemd or a shell takes for something else: choose a path of letters, digits and / . _ -"
                                    .formatted(word));
                });
        for (var unit : units(bootFilter, leases, command).entrySet()) {
            AtomicFile.write(folder().resolve(unit.getKey()), unit.getValue());
        }
        for (var want : WANTS.entrySet()) {
            var link = folder().resolve(want.getKey()).resolve(want.getValue());
            Files.createDirectories(link.getParent());
            Files.deleteIfExists(link);
            Files.createSymbolicLink(link, Path.of("..", want.getValue()));
        }
    }

    /** The units of other IKE daemons that would have started at the next boot. */
    public List<String> replaced() {
        return OTHERS.stream()
                .filter(other ->
                        Files.isSymbolicLink(
                                folder().resolve("multi-user.target.wants").resolve(other)))
                .toList();
    }

    /** Removes them, and folders that are empty then. */
    public void remove() throws IOException {
        for (var want : WANTS.entrySet()) {
            var wishes = folder().resolve(want.getKey());
            if (Files.deleteIfExists(wishes.resolve(want.getValue())) && isEmpty(wishes)) {
                Files.delete(wishes);
            }
        }
        for (var name : units(Path.of("x"), Path.of("x"), List.of("x")).keySet()) {
            var file = folder().resolve(name);
            Files.deleteIfExists(file);
            var within = file.getParent();
            if (within != null && within.toString().endsWith(DROP_INS) && isEmpty(within)) {
                Files.delete(within);
            }
        }
    }

    private static boolean isEmpty(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            return false;
        }
        try (var files = Files.list(folder)) {
            return files.findAny().isEmpty();
        }
    }

    private Path folder() {
        return root.resolve(FOLDER);
    }

    private static SequencedMap<String, String> units(
            Path bootFilter, Path leases, List<String> command) throws IOException {
        var units = new LinkedHashMap<String, String>();
        for (var other : OTHERS) {
            units.put(
                    other.replace(".service", DROP_INS) + "/selvedge.conf",
                    """
                    # Its ports are those of Selvedge's own daemon, as long as that is installed.
                    [Unit]
                    ConditionPathExists=!/%s/%s
                    """
                            .formatted(FOLDER, NODE));
        }
        units.put(FILTER, shipped(FILTER).replace("@FILTER@", bootFilter.toString()));
        units.put(
                "../../tmpfiles.d/selvedge.conf",
                """
                # Once a boot: the files are named as the addresses that host-local gave to pods.
                r! %s/[0-9a-f]*
                """
                        .formatted(leases));
        units.put(NODE, shipped(NODE).replace("@COMMAND@", String.join(" ", command)));
        return units;
    }

    /** As it stands in {@code deploy/units}. */
    private static String shipped(String unit) throws IOException {
        try (var in = Objects.requireNonNull(Units.class.getResourceAsStream(unit))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
