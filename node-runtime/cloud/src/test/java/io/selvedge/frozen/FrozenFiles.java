// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.frozen;

import akka.actor.ActorSystem;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.serialization.JournalJacksonModule;
import io.selvedge.actors.sharding.AuthoritySharding;
import io.selvedge.disk.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Provides the files that describe the released formats. No test writes these files. */
public final class FrozenFiles {
  static final Path CHECKOUT = Path.of("../..");
  static final Path DIRECTORY = CHECKOUT.resolve("multi-jvm-tests/frozen");
  static final String RULES = "a released format has changed; see docs/contributing/release.md";

  private FrozenFiles() {}

  /** Copies the samples of 0.1.0 to a directory, because readers lock and repair their files. */
  public static void copySamples(Path to) throws IOException {
    var from = DIRECTORY.resolve("samples/0.1.0");
    try (var files = Files.walk(from)) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        var copy = to.resolve(from.relativize(file));
        Files.createDirectories(copy.resolveSibling(""));
        AtomicFile.writeSecret(copy, Files.readAllBytes(file));
      }
    }
  }

  /** Starts an actor system with the serializers of a cloud node. */
  static ActorSystem actorSystem() {
    return ActorSystem.create(
        "frozen",
        ConfigFactory.parseString("selvedge.sharding.hmac-key = \"5e5e\"")
            .withFallback(ConfigFactory.parseResources(AuthoritySharding.class, "sharding.conf"))
            .withFallback(JournalJacksonModule.settings())
            .withFallback(ConfigFactory.load())
            .resolve());
  }
}
