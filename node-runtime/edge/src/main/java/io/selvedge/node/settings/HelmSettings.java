// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/**
 * Reads the settings from the Helm value {@code nodeSettings}. They reach a node as a JSON list of
 * objects, in which later objects override earlier ones.
 */
public final class HelmSettings {
  public static final String NONE = "[]";

  /** The file in the data directory whose first line has the settings in effect. */
  public static final String FILE = "helm-settings";

  /** The settings that are neither identity nor paths, and that the pods do not depend on. */
  private static final String ALLOWED =
      "\\w+-port|interface|uplinks|nat64-prefix|disabled-checks|ipsec.(backend|copy-dscp)|cni.bridge|services.enabled"
          + "|connector.(transport|proxy)|(lan|outbox|reconcile|dns)\\.(?!resolv-conf).*|authority.(api-port|removal-limit|services)";

  private HelmSettings() {}

  /** Returns the lines of {@link #FILE}, or an empty list if it is missing, damaged or private. */
  public static List<String> read(Path dataDir) {
    try {
      return Files.readAllLines(dataDir.resolve(FILE));
    } catch (NoSuchFileException | AccessDeniedException | CharacterCodingException absent) {
      return List.of();
    } catch (IOException failed) {
      throw new UncheckedIOException("failed to read " + dataDir.resolve(FILE), failed);
    }
  }

  /** Merges the objects of a list. Throws if a setting is unknown or not allowed. */
  static Config parse(String json) {
    var known = ConfigFactory.defaultReference().getConfig(NodeSettings.PREFIX);
    var merged = ConfigFactory.empty();
    for (var object : ConfigFactory.parseString("list=" + json).getObjectList("list")) {
      for (var setting : ConfigFactory.parseMap(object.unwrapped(), "nodeSettings").entrySet()) {
        var key = setting.getKey();
        if (!key.matches(ALLOWED) || !known.hasPath(key)) {
          throw new IllegalArgumentException(
              key + " is not a setting that nodeSettings can change");
        }
        merged = merged.withValue(key, setting.getValue());
      }
    }
    return merged;
  }

  /**
   * Reads the settings as a node without other settings would.
   *
   * @throws IllegalArgumentException if a setting is invalid; the message names the setting
   */
  public static NodeSettings validate(String json) {
    try {
      return NodeSettings.of(
          parse(json)
              .withFallback(ConfigFactory.parseString("name=any, data-dir=any, enrollment=any"))
              .withFallback(ConfigFactory.defaultReference().getConfig(NodeSettings.PREFIX)));
    } catch (ConfigException invalid) {
      throw new IllegalArgumentException(invalid.getMessage(), invalid);
    }
  }
}
