// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.SecretFile;
import io.selvedge.intent.DeclaredObject;
import io.selvedge.intent.IntentKind;
import io.selvedge.intent.LastGoodObjects;
import io.selvedge.intent.LastGoodObjects.AcceptedObject;
import io.selvedge.intent.ValueWithLocation;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the last good objects on disk. The file has one YAML document per object, with the name of
 * its source file, and one per host name, with its addresses. Only the file's owner may read it.
 *
 * <p>Changes of Nodes, Communities, Services, EndpointSlices and ServiceExports are appended, and a
 * later document replaces an earlier one. The file is rewritten for any other change, and once it
 * has grown by half.
 *
 * <p>Policies, Namespaces and Pods are in a second file, which earlier releases ignore. Pods change
 * constantly, so changes are appended to that file, and it is rewritten once it has doubled in
 * size. Each of its lines ends with a checksum, so that damage affects only that line.
 */
public record LastGoodFile(Path path) {
    private static final Logger LOG = LoggerFactory.getLogger(LastGoodFile.class);
    private static final int LENGTH_MAX = 64 << 20;
    private static final int POLICY_LENGTH_MAX = 256 << 20;

    /** The number of bytes by which even a small file may grow before it is rewritten. */
    private static final int COMPACTION_SLACK = 64 << 10;

    /** The comment that ends the part of the first file that was written atomically. */
    private static final String APPENDED = "\n# Appended changes:\n";

    /**
     * Separates the documents of one appended change. YAML treats it as a line break, whereas
     * {@link #read} uses only lines that end with a line feed. An interrupted append therefore
     * cannot store half of a change, in which two Nodes might have the same pod CIDR.
     */
    private static final String SAME_CHANGE = "\r";

    /** A line of the policy file: a document, and its checksum as a YAML comment. */
    private static final Pattern CHECKED_LINE = Pattern.compile("(?s)(.*) #(\\p{XDigit}{8})");

    /** Matches text that cannot be the start of a line, because it has overwritten a line end. */
    private static final Pattern OVERWRITTEN = Pattern.compile("(?s)\\x00|} #\\p{XDigit}{8}.");

    /**
     * The readable content of the files.
     *
     * @param damage the first error in the policy file, or null if that file is intact
     */
    record Content(LastGoodObjects objects, @Nullable String damage) {}

    /**
     * Reads the stored objects. The first file is used completely or not at all, because a missing
     * Node would lose its keys. Of the policy file, every intact line is used.
     */
    Content read() {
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
            if (Files.exists(path)) {
                var text = text(path, LENGTH_MAX);
                // An interrupted append leaves an incomplete line, whose change was not applied.
                int end = text.contains(APPENDED) ? text.lastIndexOf('\n') + 1 : text.length();
                YamlField.forEachDocument(path.toString(), text.substring(0, end), reader);
            }
        } catch (IOException | ManifestException damaged) {
            LOG.atError()
                    .addKeyValue("error", damaged.getMessage())
                    .log(
                            "failed to read the last good manifests (the saved copy of the last"
                                    + " valid version); all manifests must be valid before"
                                    + " changes are applied");
            objects.clear();
            hosts.clear();
        }
        var damage = hasPolicies() ? readPolicies(reader) : null;
        return new Content(new LastGoodObjects(objects, hosts), damage);
    }

    /** Reads the intact lines of the policy file, and returns the first error or null. */
    private @Nullable String readPolicies(YamlField.DocumentHandler reader) {
        String[] lines;
        try {
            lines = text(policyPath(), POLICY_LENGTH_MAX).split("\n", -1);
        } catch (IOException unreadable) {
            return "failed to read %s: %s".formatted(policyPath(), unreadable.getMessage());
        }
        String damage = null;
        for (int i = 0; i < lines.length; i++) {
            // An interrupted append leaves an incomplete last line, whose change was not applied.
            boolean isIntact =
                    i < lines.length - 1
                            ? readLine(lines[i], reader)
                            : !OVERWRITTEN.matcher(lines[i]).find();
            if (!isIntact && damage == null) {
                damage = "%s is damaged at line %d".formatted(policyPath(), i + 1);
            }
        }
        return damage;
    }

    /** Reads a line if it is intact, and returns whether it is. Old lines have no checksum. */
    private boolean readLine(String line, YamlField.DocumentHandler reader) {
        var checked = CHECKED_LINE.matcher(line);
        if (checked.matches()
                ? !checked.group(2).equals(checksum(checked.group(1)))
                : !(line.startsWith("--- {") && line.endsWith("}"))) {
            return false;
        }
        try {
            YamlField.forEachDocument(policyPath().toString(), line, reader);
            return true;
        } catch (ManifestException _) {
            return false;
        }
    }

    private static String withChecksum(String document) {
        return document + " #" + checksum(document) + "\n";
    }

    private static String checksum(String text) {
        var crc = new CRC32();
        crc.update(text.getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().toHexDigits((int) crc.getValue());
    }

    /**
     * Returns the file that records damage to the policy file, so that the damage is still known
     * after that file was rewritten. An operator deletes it to accept the possible loss.
     */
    Path damageMarker() {
        return path.resolveSibling(policyPath().getFileName() + ".damaged");
    }

    private static String text(Path file, int maxBytes) throws IOException {
        return SecretFile.text(SecretFile.makePrivate(file), maxBytes);
    }

    private static AcceptedObject object(YamlField document) throws ManifestException {
        var object = new ManifestObject(document.get("object", "object: {}"), null);
        return new AcceptedObject(
                document.get("file", "file: a.yaml").text(),
                ManifestReader.declaration(object, document.flag("kubernetes", false), _ -> {}));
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
        texts.update(good);
        var changes = new StringBuilder();
        var appended = new StringJoiner(SAME_CHANGE, "", "\n").setEmptyValue("");
        boolean othersChanged = stored == null || !stored.hosts().equals(good.hosts());
        if (stored != null) {
            for (var key : good.changedKeys(stored)) {
                var before = stored.objects().get(key);
                var now = good.objects().get(key);
                if (IntentKind.isServiceKey(key) || IntentKind.isNodeOrCommunityKey(key)) {
                    if (now == null) {
                        appended.add(document(Map.of("deleted", key)));
                    } else if (!isSame(before, now)) {
                        appended.add(texts.document(key));
                    }
                } else if (!IntentKind.isPolicyKey(key)) {
                    othersChanged = true;
                } else if (now == null) {
                    changes.append(withChecksum(document(Map.of("deleted", key))));
                } else if (!isSame(before, now)) {
                    changes.append(withChecksum(texts.document(key)));
                }
            }
        }
        if (stored == null
                || !hasPolicies()
                || Files.size(policyPath()) > 2 * texts.policyLength() + COMPACTION_SLACK) {
            var lines = texts.documents(true).map(LastGoodFile::withChecksum);
            AtomicFile.writeSecret(policyPath(), lines.collect(Collectors.joining()));
        } else if (!changes.isEmpty()) {
            append(policyPath(), changes);
        }
        var line = appended.toString();
        if (othersChanged || (!line.isEmpty() && !mayAppend(line, texts))) {
            var hosts = good.hosts().entrySet().stream().map(LastGoodFile::hostDocument);
            var documents = Stream.concat(texts.documents(false), hosts);
            AtomicFile.writeSecret(path, documents.collect(Collectors.joining("\n", "", APPENDED)));
        } else if (!line.isEmpty()) {
            append(path, line);
        }
    }

    private boolean mayAppend(CharSequence changes, ManifestTextCache texts) throws IOException {
        long limit = Math.min(texts.othersLength() * 3 / 2, LENGTH_MAX / 2) + COMPACTION_SLACK;
        return Files.exists(path) && Files.size(path) + changes.length() <= limit;
    }

    private static void append(Path file, CharSequence lines) throws IOException {
        Files.writeString(file, lines, StandardOpenOption.APPEND, StandardOpenOption.DSYNC);
    }

    private static String hostDocument(Map.Entry<String, List<IpAddress>> host) {
        var addresses = host.getValue().stream().map(IpAddress::toString).toList();
        return document(Map.of("host", host.getKey(), "addresses", addresses));
    }

    private static boolean isSame(@Nullable AcceptedObject before, AcceptedObject now) {
        return before != null
                && before.file().equals(now.file())
                && before.declaration().content().equals(now.declaration().content())
                && isUnknownNode(before) == isUnknownNode(now);
    }

    private static boolean isUnknownNode(AcceptedObject object) {
        return object.declaration() instanceof DeclaredObject.OfNode node
                && node.readinessUnknown();
    }

    private static String document(Object value) {
        return "--- " + ManifestTextCache.line(value);
    }
}
