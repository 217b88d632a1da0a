// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.manifest;

import io.selvedge.intent.DeclaredManifestObject;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.intent.LastGoodManifestObjects;
import io.selvedge.intent.json.JsonCodec;
import io.selvedge.model.IpAddress;
import io.selvedge.model.TextFormatting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the last good objects on disk, as lines of JSON in two {@link ChecksummedLog}s. A line
 * lists changes, each of which has an object's manifest and source file, or the key of a deleted
 * object. It may also have the addresses of all host names.
 *
 * <p>Policies, Namespaces and Pods are in the second file, with one object per line, so that damage
 * affects only that object. The first file is used completely or not at all, because a missing Node
 * would lose its keys. Not thread-safe.
 */
public final class LastGoodManifestsFile {
  private static final Logger LOG = LoggerFactory.getLogger(LastGoodManifestsFile.class);

  private final Path path;
  private final Path policyPath;
  private final ChecksummedLog others;
  private final ChecksummedLog policies;

  /** The objects that this instance has last written to each file. */
  private LastGoodManifestObjects writtenOthers = LastGoodManifestObjects.EMPTY;

  private LastGoodManifestObjects writtenPolicies = LastGoodManifestObjects.EMPTY;

  /**
   * The readable content of the files.
   *
   * @param damage the first error in the policy file, or null if that file is intact
   */
  record Content(LastGoodManifestObjects objects, @Nullable String damage) {}

  public LastGoodManifestsFile(Path path) {
    this.path = path;
    policyPath = path.resolveSibling(path.getFileName() + ".policies");
    others = new ChecksummedLog(path);
    policies = new ChecksummedLog(policyPath);
  }

  Content read() {
    var reader = new LineReader();
    if (Files.exists(path)) {
      var damage = others.read(false, reader::apply);
      // A rewritten file ends with the hosts, so a file without them is truncated.
      if (damage != null || reader.hosts == null) {
        LOG.atError()
            .addKeyValue("error", Objects.requireNonNullElse(damage, path + " is incomplete"))
            .log(
                "failed to read the last good manifests (the saved copy of the last valid version);"
                    + " all manifests must be valid before changes are applied");
        reader = new LineReader();
      }
    }
    var damage = hasPolicies() ? policies.read(true, reader::apply) : null;
    return new Content(
        new LastGoodManifestObjects(
            reader.objects, reader.hosts == null ? new TreeMap<>() : reader.hosts),
        damage);
  }

  private static final class LineReader {
    final SortedMap<String, DeclaredManifestObject> objects = new TreeMap<>();
    @Nullable SortedMap<String, List<IpAddress>> hosts;

    /** Applies one line, and returns whether it is valid. */
    boolean apply(String text) {
      try {
        var line = YamlField.of("", JsonCodec.read(text));
        for (var change : line.items("changes")) {
          var manifest = change.find("object");
          if (manifest == null) {
            objects.remove(change.text("deleted"));
          } else {
            var object =
                ManifestReader.declaration(
                    new UnvalidatedManifestObject(manifest.asDocumentOf(change.text("file"))),
                    change.flag("kubernetes", false),
                    _ -> {});
            objects.put(object.key(), object);
          }
        }
        var names = line.find("hosts");
        if (names != null) {
          hosts = new TreeMap<>();
          for (var name : names.fields().keySet()) {
            var addresses = new ArrayList<IpAddress>();
            for (var item : names.items(name)) {
              addresses.add(IpAddress.parse(item.text()));
            }
            hosts.put(name, addresses);
          }
        }
        return true;
      } catch (ManifestException | IllegalArgumentException _) {
        return false;
      }
    }
  }

  /**
   * Returns the file that records damage to the policy file, so that the damage is still known
   * after that file was rewritten. An operator deletes it to accept the possible loss.
   */
  Path damageMarker() {
    return path.resolveSibling(policyPath.getFileName() + ".damaged");
  }

  /** Returns whether the objects for network policies have been stored, even if there are none. */
  boolean hasPolicies() {
    return Files.exists(policyPath);
  }

  /** Stores the objects, if possible by appending the changes since the previous call. */
  public void write(LastGoodManifestObjects good) throws IOException {
    policies.write(
        () -> changes(writtenPolicies, good, true).map(each -> line(each, null)),
        () -> changes(LastGoodManifestObjects.EMPTY, good, true).map(each -> line(each, null)));
    writtenPolicies = good;
    others.write(
        () -> {
          // One line has all changes, so that an interrupted append cannot store a state
          // in
          // which two Nodes have the same pod CIDR.
          var all = changes(writtenOthers, good, false).collect(Collectors.joining(","));
          var hosts = good.hosts().equals(writtenOthers.hosts()) ? null : good.hosts();
          return all.isEmpty() && hosts == null ? Stream.of() : Stream.of(line(all, hosts));
        },
        () ->
            Stream.concat(
                changes(LastGoodManifestObjects.EMPTY, good, false).map(each -> line(each, null)),
                Stream.of(line("", good.hosts()))));
    writtenOthers = good;
  }

  private static Stream<String> changes(
      LastGoodManifestObjects before, LastGoodManifestObjects now, boolean forPolicies) {
    return now.changedKeys(before).stream()
        .filter(key -> IntentObjectKind.isPolicyKey(key) == forPolicies)
        .filter(key -> !change(before, key).equals(change(now, key)))
        .map(key -> change(now, key));
  }

  private static String change(LastGoodManifestObjects good, String key) {
    var object = good.objects().get(key);
    return object == null
        ? "{\"deleted\":" + JsonCodec.write(key) + "}"
        : "{\"file\":"
            + JsonCodec.write(object.location().file())
            + (object instanceof DeclaredManifestObject.OfFabric fabric && fabric.fromKubernetes()
                ? ",\"kubernetes\":true"
                : "")
            + ",\"object\":"
            + object.manifest().text()
            + "}";
  }

  private static String line(String changes, @Nullable Map<String, List<IpAddress>> hosts) {
    var texts = new TreeMap<String, List<String>>();
    if (hosts != null) {
      hosts.forEach((name, all) -> texts.put(name, TextFormatting.of(all)));
    }
    return "{\"changes\":["
        + changes
        + "]"
        + (hosts == null ? "" : ",\"hosts\":" + JsonCodec.write(texts))
        + "}";
  }
}
