// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.images;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Writes the software bill of materials (SBOM) of a container image in CycloneDX 1.6 format. The
 * SBOM lists the Debian packages and jars in the image's layers.
 */
final class Sbom {
    private static final Pattern ARTIFACT =
            Pattern.compile(
                    "(?m)^ +([^:\\s]+):([^:]+):jar:(?:([^:]+):)?([^:]+):(?:compile|runtime)\\b");
    private static final Pattern FIELD = Pattern.compile("(?m)^(\\w+): (.*)$");

    private record Component(String type, String name, String version, String purl) {}

    /** The Maven dependencies of the build, keyed by jar file name. */
    private final Map<String, Component> jars = new HashMap<>();

    /**
     * Reads the list of libraries that may appear in an image.
     *
     * @param libraries the output file of Maven's {@code dependency:list}
     */
    Sbom(Path libraries) throws IOException {
        ARTIFACT.matcher(Files.readString(libraries))
                .results()
                .forEach(each -> {
                    var name = each.group(2);
                    var version = each.group(4);
                    var classifier = each.group(3);
                    var purl = "pkg:maven/%s/%s@%s".formatted(each.group(1), name, version);
                    jars.put(
                            name
                                    + "-"
                                    + version
                                    + (classifier == null ? "" : "-" + classifier)
                                    + ".jar",
                            new Component(
                                    "library",
                                    name,
                                    version,
                                    classifier == null
                                            ? purl
                                            : purl + "?classifier=" + classifier));
                });
    }

    void write(Path file, String image, String version, List<Path> layers) throws IOException {
        SortedMap<String, Component> components = new TreeMap<>();
        for (var layer : layers) {
            try (var files = Files.walk(layer)) {
                for (var each : files.filter(Files::isRegularFile).toList()) {
                    var directory = each.resolveSibling("");
                    if (directory.endsWith("status.d") || directory.endsWith("dist/lib")) {
                        var component =
                                directory.endsWith("status.d") ? ofPackage(each) : ofJar(each);
                        components.put(component.purl(), component);
                    }
                }
            }
        }
        var json = new ObjectMapper();
        var bom =
                json.createObjectNode()
                        .put("bomFormat", "CycloneDX")
                        .put("specVersion", "1.6")
                        .put("version", 1);
        bom.withObject("/metadata/component")
                .put("type", "container")
                .put("name", image)
                .put("version", version);
        bom.set("components", json.valueToTree(components.values()));
        Files.writeString(file, bom.toPrettyString() + "\n");
    }

    private Component ofJar(Path jar) throws IOException {
        var component = jars.get(jar.toFile().getName());
        if (component == null) {
            throw new IOException(
                    jar + " is not a dependency of this build; run './mvnw clean' to remove it");
        }
        return component;
    }

    private static Component ofPackage(Path control) throws IOException {
        var fields = new HashMap<String, String>();
        FIELD.matcher(Files.readString(control))
                .results()
                .forEach(each -> fields.put(each.group(1), each.group(2)));
        var name = fields.getOrDefault("Package", "");
        var version = fields.getOrDefault("Version", "");
        var source = fields.getOrDefault("Source", name).replaceFirst(" .*", "");
        return new Component(
                "library",
                name,
                version,
                "pkg:deb/debian/%s@%s?arch=%s&distro=debian-13&upstream=%s"
                        .formatted(
                                urlEncode(name),
                                urlEncode(version),
                                fields.get("Architecture"),
                                urlEncode(source)));
    }

    private static String urlEncode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("%7E", "~");
    }
}
