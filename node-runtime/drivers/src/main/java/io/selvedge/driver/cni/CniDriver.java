// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.cni;

import io.selvedge.disk.AtomicFile;
import io.selvedge.driver.Driver;
import io.selvedge.file.BoundedFile;
import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.plan.Conflist;
import io.selvedge.plan.Diff;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reconciles the file {@code 10-selvedge.conflist} in the container runtime's CNI configuration directory.
 */
public final class CniDriver implements Driver<Conflist> {
    /**
     * The name of Selvedge's conflist file in the CNI configuration directory.
     */
    public static final String FILE = "10-selvedge.conflist";

    /**
     * The resource key reported when the conflist file or the IPAM script differs from what this driver would write.
     */
    private static final String ALTERED = "conflist altered";

    /**
     * Matches the file names that a container runtime loads from the CNI configuration directory.
     */
    private static final Pattern CONFIGURATION = Pattern.compile("[^.].*\\.(conf|conflist|json)");

    /**
     * Matches the names of host-local lease files, which are pod IP addresses.
     */
    private static final Pattern ADDRESS = Pattern.compile("[0-9a-f]*[.:][0-9a-f.:]+");

    /**
     * The maximum number of bytes to read from the conflist file. A generated conflist is always smaller.
     */
    private static final int LENGTH_MAX = 64 * 1024;

    /**
     * The maximum number of pod addresses to list in a message.
     */
    private static final int NAMED = 5;

    private final Path folder;
    private final Path file;
    private final StickyIpam addresses;

    /**
     * Creates a driver for the given CNI configuration and IPAM directories.
     * @param binDir the CNI plugin directory, or null if pods need not retain their addresses across reboots
     */
    public CniDriver(Path confDir, Path ipamDir, @Nullable Path binDir) {
        this.folder = confDir;
        this.file = confDir.resolve(FILE);
        this.addresses = new StickyIpam(binDir, ipamDir);
    }

    @Override
    public String name() {
        return "cni";
    }

    @Override
    public SortedSet<String> observe() throws IOException {
        var keys = new TreeSet<String>();
        if (Files.exists(file)) {
            var read = ConflistJson.parse(text(), addresses);
            keys.add(addresses.stands() ? read.map(Conflist::key).orElse(ALTERED) : ALTERED);
        }
        return keys;
    }

    @Override
    public @Nullable String hindrance() throws IOException {
        if (!Files.exists(file)) {
            return null;
        }
        var ousted = ousted();
        var standing = ConflistJson.parse(text(), addresses);
        return ousted != null || standing.isEmpty() ? ousted : left(standing.get());
    }

    /**
     * Describes a CNI configuration file that takes precedence over Selvedge's, or returns null. The runtime uses the file whose name sorts first.
     */
    private @Nullable String ousted() throws IOException {
        try (var files = Files.list(folder)) {
            return files.map(each -> each.getFileName().toString())
                    .filter(name -> CONFIGURATION.matcher(name).matches())
                    .sorted()
                    .findFirst()
                    .filter(first -> !first.equals(FILE))
                    .map(first ->
                            ("pods are attached using the CNI configuration %s" + " because it sorts before %s; remove that file and" + " restart the affected pods")
                                    .formatted(folder.resolve(first), FILE))
                    .orElse(null);
        }
    }

    /**
     * Describes pods whose addresses are outside the node's current pod CIDRs, or returns null. Running pods retain their addresses when the node's CIDRs change.
     */
    private @Nullable String left(Conflist standing) throws IOException {
        var leases = addresses.ipamDir().resolve(standing.name());
        if (!Files.isDirectory(leases)) {
            return null;
        }
        try (var files = Files.list(leases)) {
            var left =
                    files.map(each -> each.getFileName().toString())
                            .filter(name -> ADDRESS.matcher(name).matches())
                            .map(IpAddress::parse)
                            .filter(pod -> isOutside(pod, standing.podCidrs()))
                            .sorted()
                            .toList();
            return left.isEmpty()
                    ? null
                    : ("%d pods have addresses from a previous pod CIDR of this node" + " and have no connectivity; restart them (%s)")
                            .formatted(
                                    left.size(),
                                    left.stream()
                                            .limit(NAMED)
                                            .map(IpAddress::toString)
                                            .collect(Collectors.joining(", ")));
        }
    }

    /**
     * Returns whether a pod address is outside all pod CIDRs. IPv6 addresses are ignored if the node has no IPv6 CIDR, because the pod still works over IPv4 after the host loses IPv6.
     */
    private static boolean isOutside(IpAddress pod, SortedSet<Cidr> ranges) {
        var family = ranges.stream().filter(cidr -> cidr.isV6() == pod.isV6()).toList();
        return !(pod.isV6() && family.isEmpty())
                && family.stream().noneMatch(cidr -> cidr.contains(pod));
    }

    @Override
    public void apply(Diff<Conflist> diff) throws IOException {
        if (diff.add().size() > 1) {
            throw new IllegalArgumentException("a node can have only one conflist, but the diff adds " + diff.add());
        }
        if (!diff.add().isEmpty()) {
            var wanted = ConflistJson.render(diff.add().getFirst().resource(), addresses);
            addresses.install();
            if (!Files.exists(file) || !text().equals(wanted)) {
                AtomicFile.write(file, wanted);
            }
        } else if (!Collections.disjoint(observe(), diff.remove())) {
            AtomicFile.delete(file);
            addresses.remove();
        }
    }

    /**
     * Reads the start of the conflist file. An oversized file or invalid UTF-8 is not an error; it only fails to match the expected text.
     */
    private String text() throws IOException {
        return BoundedFile.beginning(file, LENGTH_MAX);
    }
}
