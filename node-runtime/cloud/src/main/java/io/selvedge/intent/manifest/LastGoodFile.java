// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.SecretFile;
import io.selvedge.intent.IntentKind;
import io.selvedge.intent.LastGoodObjects;
import io.selvedge.intent.LastGoodObjects.AcceptedObject;
import io.selvedge.intent.ValueWithLocation;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Stores the last good objects on disk. The file has one YAML document per object, with the name of
 * its source file, and one per host name, with its addresses. Only the file's owner may read it.
 *
 * <p>Policies, Namespaces and Pods are in a second file, which earlier releases ignore. Pods change
 * constantly, so changes are appended to that file, and it is rewritten once it has doubled in
 * size.
 */
public record LastGoodFile(Path path) {
    private static final int LENGTH_MAX = 64 << 20;
    private static final int POLICY_LENGTH_MAX = 256 << 20;

    /** The number of bytes by which even a small policy file may grow before it is rewritten. */
    private static final int COMPACTION_SLACK = 64 << 10;

    /** Reads the stored objects, or returns an empty state if the file does not exist. */
    LastGoodObjects read() throws IOException {
        if (!Files.exists(path)) {
            return LastGoodObjects.EMPTY;
        }
        var objects = new TreeMap<String, AcceptedObject>();
        var hosts = new TreeMap<String, List<IpAddress>>();
        YamlField.DocumentHandler reader =
                document -> {
                    var host = document.find("host");
                    var deleted = document.find("deleted");
                    if (host != null) {
                        hosts.put(host.text(), addresses(document));
                    } else if (deleted != null) {
                        objects.remove(deleted.text());
                    } else {
                        var object = object(document);
                        objects.put(object.declaration().key(), object);
                    }
                };
        try {
            YamlField.forEachDocument(path.toString(), text(path, LENGTH_MAX), reader);
            if (hasPolicies()) {
                var text = text(policyPath(), POLICY_LENGTH_MAX);
                // An interrupted append leaves an incomplete line, whose change was not applied.
                for (var line : text.substring(0, text.lastIndexOf('\n') + 1).split("\n", -1)) {
                    YamlField.forEachDocument(policyPath().toString(), line, reader);
                }
            }
        } catch (ManifestException damaged) {
            throw new IOException(damaged.getMessage(), damaged);
        }
        return new LastGoodObjects(objects, hosts);
    }

    private static String text(Path file, int maxBytes) throws IOException {
        return SecretFile.text(SecretFile.makePrivate(file), maxBytes);
    }

    private static AcceptedObject object(YamlField document) throws ManifestException {
        var object = new ManifestObject(document.get("object", "object: {}"), null);
        return new AcceptedObject(
                document.get("file", "file: a.yaml").text(),
                ManifestReader.declaration(object, _ -> {}));
    }

    private static List<IpAddress> addresses(YamlField document) throws ManifestException {
        var addresses = new ArrayList<IpAddress>();
        for (var item : document.get("addresses", "addresses: []").items()) {
            addresses.add(
                    ManifestValueParser.address(
                            new ValueWithLocation<>(item.text(), item.location())));
        }
        return addresses;
    }

    /**
     * Returns whether the objects for network policies have been stored, even if there are none.
     */
    boolean hasPolicies() {
        return Files.exists(policyPath());
    }

    private Path policyPath() {
        return path.resolveSibling(path.getFileName() + ".policies");
    }

    public void write(LastGoodObjects good) throws IOException {
        write(null, good, new ManifestTextCache());
    }

    /**
     * Stores the objects.
     *
     * @param stored the objects that the files contain, or null to rewrite both files
     */
    void write(@Nullable LastGoodObjects stored, LastGoodObjects good, ManifestTextCache texts)
            throws IOException {
        var others = new StringBuilder();
        var policies = new StringBuilder();
        var changes = new StringBuilder();
        var objects = texts.of(good).iterator();
        var files = texts.files(good);
        good.objects()
                .forEach((key, object) -> {
                    // The file entry and the object are both single-line YAML mappings. Drop the
                    // closing
                    // brace of the file entry, and append the object as another field.
                    var file = Objects.requireNonNull(files.get(object.file()));
                    var line =
                            "--- "
                                    + file.substring(0, file.length() - 1)
                                    + ", object: "
                                    + objects.next()
                                    + "}\n";
                    boolean isPolicy = IntentKind.isPolicyKey(key);
                    (isPolicy ? policies : others).append(line);
                    if (isPolicy && stored != null && !isSame(stored.objects().get(key), object)) {
                        changes.append(line);
                    }
                });
        good.hosts()
                .forEach((host, addresses) -> {
                    var addressTexts = addresses.stream().map(IpAddress::toString).toList();
                    others.append(document(Map.of("host", host, "addresses", addressTexts)));
                });
        if (stored != null) {
            stored.objects().keySet().stream()
                    .filter(key -> IntentKind.isPolicyKey(key) && !good.objects().containsKey(key))
                    .forEach(key -> changes.append(document(Map.of("deleted", key))));
        }
        if (stored == null
                || !hasPolicies()
                || Files.size(policyPath()) > 2L * policies.length() + COMPACTION_SLACK) {
            AtomicFile.writeSecret(policyPath(), policies.toString());
        } else if (!changes.isEmpty()) {
            Files.writeString(
                    policyPath(), changes, StandardOpenOption.APPEND, StandardOpenOption.DSYNC);
        }
        if (stored == null || !stored.part(false).equals(good.part(false))) {
            AtomicFile.writeSecret(path, others.toString());
        }
    }

    private static boolean isSame(@Nullable AcceptedObject before, AcceptedObject now) {
        return before != null
                && before.file().equals(now.file())
                && before.declaration().content().equals(now.declaration().content());
    }

    private static String document(Object value) {
        return "--- " + ManifestTextCache.line(value) + "\n";
    }
}
