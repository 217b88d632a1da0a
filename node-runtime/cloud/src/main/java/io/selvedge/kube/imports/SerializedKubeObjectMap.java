// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.imports;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.kube.client.KubeApiClient;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.Inflater;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.Nullable;

/**
 * A sorted map of Kubernetes objects. It stores their compressed JSON text, because the trees of
 * several thousand imports would fill the heap. Objects of one kind differ in few bytes, so the
 * first object of each kind serves as the compression dictionary (RFC 1951). Not thread-safe.
 */
final class SerializedKubeObjectMap {

  private final NavigableMap<ServiceImportObjectKey, byte[]> objects = new TreeMap<>();
  private final Map<ServiceImportObjectKind, byte[]> dictionaries =
      new EnumMap<>(ServiceImportObjectKind.class);

  /** Stores a copy of the object, and returns whether its text differs from the previous one. */
  boolean put(ServiceImportObjectKey key, ObjectNode object) {
    try {
      var text = KubeApiClient.JSON.writeValueAsBytes(object);
      var compressed = compress(text, dictionaries.computeIfAbsent(key.kind(), _ -> text));
      return !Arrays.equals(compressed, objects.put(key, compressed));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static byte[] compress(byte[] text, byte[] dictionary) throws IOException {
    var result = new ByteArrayOutputStream();
    try (var deflater = new Deflater(Deflater.DEFAULT_COMPRESSION, true);
        var stream = new DeflaterOutputStream(result, deflater)) {
      deflater.setDictionary(dictionary);
      stream.write(text);
    }
    return result.toByteArray();
  }

  /** Returns a copy of the object, or null if there is none. */
  @Nullable ObjectNode get(ServiceImportObjectKey key) {
    var compressed = objects.get(key);
    if (compressed == null) {
      return null;
    }
    try (var inflater = new Inflater(true)) {
      inflater.setDictionary(Objects.requireNonNull(dictionaries.get(key.kind())));
      return (ObjectNode)
          KubeApiClient.JSON.readTree(
              new InflaterInputStream(new ByteArrayInputStream(compressed), inflater));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the number of bytes that the compressed objects occupy. */
  long storedBytes() {
    return objects.values().stream().mapToLong(each -> each.length).sum();
  }

  /** Returns a view of the keys. Removing a key removes its object. */
  NavigableSet<ServiceImportObjectKey> keys() {
    return objects.navigableKeySet();
  }
}
