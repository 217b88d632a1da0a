// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.disk.AtomicFile;
import io.selvedge.file.SecretFile;
import io.selvedge.intent.LastGoodObjects;
import io.selvedge.intent.LastGoodObjects.AcceptedObject;
import io.selvedge.intent.ValueWithLocation;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Stores the last good objects on disk. The file has one YAML document per object, with the name of
 * its source file, and one per host name, with its addresses. Only the file's owner may read it.
 */
public record LastGoodFile(Path path) {
    private static final int LENGTH_MAX = 64 << 20;

    /** Reads the stored objects, or returns an empty state if the file does not exist. */
    LastGoodObjects read() throws IOException {
        if (!Files.exists(path)) {
            return LastGoodObjects.EMPTY;
        }
        var objects = new TreeMap<String, AcceptedObject>();
        var hosts = new TreeMap<String, List<IpAddress>>();
        try {
            YamlField.forEachDocument(
                    path.toString(),
                    SecretFile.text(SecretFile.makePrivate(path), LENGTH_MAX),
                    document -> {
                        var host = document.find("host");
                        if (host == null) {
                            var object = object(document);
                            objects.put(object.declaration().key(), object);
                        } else {
                            hosts.put(host.text(), addresses(document));
                        }
                    });
        } catch (ManifestException damaged) {
            throw new IOException(damaged.getMessage(), damaged);
        }
        return new LastGoodObjects(objects, hosts);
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

    public void write(LastGoodObjects good) throws IOException {
        write(good, new ManifestTextCache());
    }

    void write(LastGoodObjects good, ManifestTextCache texts) throws IOException {
        var all = new StringBuilder();
        var objects = texts.of(good).iterator();
        var files = texts.files(good);
        for (var object : good.objects().values()) {
            // The file entry and the object are both single-line YAML mappings. Drop the closing
            // brace of the file entry, and append the object as another field.
            var file = Objects.requireNonNull(files.get(object.file()));
            all.append("--- ")
                    .append(file, 0, file.length() - 1)
                    .append(", object: ")
                    .append(objects.next())
                    .append("}\n");
        }
        good.hosts()
                .forEach((host, addresses) -> {
                    var addressTexts = addresses.stream().map(IpAddress::toString).toList();
                    all.append("--- ")
                            .append(
                                    ManifestTextCache.line(
                                            Map.of("host", host, "addresses", addressTexts)))
                            .append('\n');
                });
        AtomicFile.writeSecret(path, all.toString());
    }
}
