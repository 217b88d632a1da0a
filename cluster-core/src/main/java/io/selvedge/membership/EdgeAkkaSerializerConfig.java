// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigUtil;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;

/**
 * Disables the Akka serializers that only the authority needs. At startup Akka loads every
 * serializer on the class path, together with libraries such as Jackson, which wastes megabytes of
 * memory on an edge node.
 */
public final class EdgeAkkaSerializerConfig {
  private static final String SERIALIZERS = "akka.actor.serializers";
  private static final String IDENTIFIERS = "akka.actor.serialization-identifiers";
  private static final String BINDINGS = "akka.actor.serialization-bindings";

  private static final List<String> AUTHORITY_PACKAGES =
      List.of(
          "akka.cluster.client.",
          "akka.cluster.ddata.",
          "akka.cluster.pubsub.",
          "akka.cluster.sharding.",
          "akka.cluster.singleton.",
          "akka.cluster.typed.",
          "akka.persistence.",
          "akka.projection.",
          "akka.serialization.jackson.",
          "akka.stream.serialization.");

  private EdgeAkkaSerializerConfig() {}

  public static Config of(Config full) {
    var dropped = new HashSet<String>();
    var trimmed = new HashMap<String, Object>();
    // Akka merges this configuration over its defaults, so a serializer can be replaced but not
    // removed.
    for (var serializer : full.getConfig(SERIALIZERS).root().entrySet()) {
      var name = serializer.getKey();
      var type = serializer.getValue().unwrapped().toString();
      if (isAuthorityOnly(type)) {
        dropped.add(name);
        trimmed.put(path(SERIALIZERS, name), DisabledAkkaSerializer.class.getName());
        if (full.hasPath(path(IDENTIFIERS, type))) {
          var identifier = full.getInt(path(IDENTIFIERS, type));
          trimmed.put(path(DisabledAkkaSerializer.IDENTIFIERS, name), identifier);
        }
      }
    }
    for (var binding : full.getConfig(BINDINGS).root().entrySet()) {
      if (dropped.contains(binding.getValue().unwrapped().toString())) {
        trimmed.put(path(BINDINGS, binding.getKey()), "none");
      }
    }
    return ConfigFactory.parseMap(trimmed).withFallback(full);
  }

  private static String path(String parent, String key) {
    return parent + "." + ConfigUtil.quoteString(key);
  }

  private static boolean isAuthorityOnly(String serializer) {
    return AUTHORITY_PACKAGES.stream().anyMatch(serializer::startsWith);
  }
}
