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

/** Keeps one file, {@code 10-selvedge.conflist}, in the folder where the runtime looks for it. */
public final class CniDriver implements Driver<Conflist> {
    /** Its name, in the runtime's folder of configurations. */
    public static final String FILE = "10-selvedge.conflist";

    /** The key of a file of our name that does not say what we would write. */
    private static final String ALTERED = "conflist altered";

    /** What a runtime reads there. */
    private static final Pattern CONFIGURATION = Pattern.compile("[^.].*\\.(conf|conflist|json)");

    /** How host-local calls the file of an address that a pod has. */
    private static final Pattern ADDRESS = Pattern.compile("[0-9a-f]*[.:][0-9a-f.:]+");

    /** More than any conflist of ours has. */
    private static final int LENGTH_MAX = 64 * 1024;

    /** Of many pods, so many are named. */
    private static final int NAMED = 5;

    private final Path folder;
    private final Path file;
    private final StickyIpam addresses;

    /**
     * @param binDir where the runtime looks for plugins; null where pods do not keep their
     *     addresses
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

    /** The runtime takes the first file by name, whoever wrote it. */
    private @Nullable String ousted() throws IOException {
        try (var files = Files.list(folder)) {
            return files.map(each -> each.getFileName().toString())
                    .filter(name -> CONFIGURATION.matcher(name).matches())
                    .sorted()
                    .findFirst()
                    .filter(first -> !first.equals(FILE))
                    .map(first ->
                            "pods are attached as %s says, which sorts before %s: remove it, and restart these pods"
                                    .formatted(folder.resolve(first), FILE))
                    .orElse(null);
        }
    }

    /** Pods keep the addresses that they were given, also when the node is given other ranges. */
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
                    : "%d pods have addresses of a range that this node had before, and reach nobody: restart them (%s)"
                            .formatted(
                                    left.size(),
                                    left.stream()
                                            .limit(NAMED)
                                            .map(IpAddress::toString)
                                            .collect(Collectors.joining(", ")));
        }
    }

    /** Of IPv6 only where it has ranges at all: a machine may have lost it, and IPv4 goes on. */
    private static boolean isOutside(IpAddress pod, SortedSet<Cidr> ranges) {
        var family = ranges.stream().filter(cidr -> cidr.isV6() == pod.isV6()).toList();
        return !(pod.isV6() && family.isEmpty())
                && family.stream().noneMatch(cidr -> cidr.contains(pod));
    }

    @Override
    public void apply(Diff<Conflist> diff) throws IOException {
        if (diff.add().size() > 1) {
            throw new IllegalArgumentException("a node has one conflist, not " + diff.add());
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

    /** A file that is no UTF-8 text, or has no end, reads as another text, not as an error. */
    private String text() throws IOException {
        return BoundedFile.beginning(file, LENGTH_MAX);
    }
}
