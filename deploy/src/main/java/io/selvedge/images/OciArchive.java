// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.images;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.cloud.tools.jib.hash.Digests;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

/**
 * Combines the single-architecture image archives that Jib writes into one multi-architecture tar
 * file in the OCI image layout. The output is reproducible: the same images always produce the same
 * bytes. All content is buffered in memory.
 */
final class OciArchive {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String INDEX = "application/vnd.oci.image.index.v1+json";

  private final SortedMap<String, byte[]> files = new TreeMap<>();
  private final ArrayNode manifests = JSON.createArrayNode();

  /**
   * Adds a single-architecture image archive written by Jib, and returns the total size of its
   * blobs in bytes, which is the amount that a node downloads.
   */
  long add(Path singleArchTar, String architecture) throws IOException {
    long size = 0;
    try (var tar = new TarArchiveInputStream(Files.newInputStream(singleArchTar))) {
      for (var entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
        var content = tar.readAllBytes();
        if (entry.getName().equals("index.json")) {
          var manifest = JSON.readTree(content).withObject("/manifests/0");
          manifest.remove("annotations");
          manifest.putObject("platform").put("architecture", architecture).put("os", "linux");
          manifests.add(manifest);
        } else if (entry.getName().startsWith("blobs/")) {
          files.put(entry.getName(), content);
          size += content.length;
        }
      }
    }
    return size;
  }

  /** Writes the multi-architecture archive to a file and returns the digest of the image. */
  String write(Path file, String name, String tag) throws IOException {
    var indexBytes = index(manifests);
    var digest = Digests.computeDigest(new ByteArrayInputStream(indexBytes)).getDigest();
    files.put("blobs/sha256/" + digest.getHash(), indexBytes);
    ObjectNode image =
        JSON.createObjectNode()
            .put("mediaType", INDEX)
            .put("digest", digest.toString())
            .put("size", indexBytes.length);
    image
        .putObject("annotations")
        .put("io.containerd.image.name", "localhost/" + name + ":" + tag)
        .put("org.opencontainers.image.ref.name", tag);
    files.put("index.json", index(JSON.createArrayNode().add(image)));
    files.put("oci-layout", "{\"imageLayoutVersion\":\"1.0.0\"}".getBytes(StandardCharsets.UTF_8));
    try (var tar = new TarArchiveOutputStream(Files.newOutputStream(file))) {
      for (var each : files.entrySet()) {
        var entry = new TarArchiveEntry(each.getKey());
        entry.setSize(each.getValue().length);
        entry.setModTime(0);
        tar.putArchiveEntry(entry);
        tar.write(each.getValue());
        tar.closeArchiveEntry();
      }
    }
    return digest.toString();
  }

  private static byte[] index(ArrayNode manifests) throws IOException {
    return JSON.writeValueAsBytes(
        JSON.createObjectNode()
            .put("schemaVersion", 2)
            .put("mediaType", INDEX)
            .set("manifests", manifests));
  }
}
