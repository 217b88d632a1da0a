// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.selvedge.intent.IntentSource;
import io.selvedge.intent.IntentSourceReadResult;
import io.selvedge.intent.manifest.IntentSourceContract;
import io.selvedge.intent.manifest.SampleManifests;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class DirectoryIntentSourceTest extends IntentSourceContract {
  @TempDir Path temp;

  private Path directory() {
    return temp.resolve("intent");
  }

  @Override
  protected IntentSource source(int edges) throws IOException {
    Files.createDirectories(directory());
    change(edges);
    return new DirectoryIntentSource(directory());
  }

  @Override
  protected void change(int edges) throws IOException {
    Files.writeString(directory().resolve("all.yaml"), SampleManifests.fabricOf(edges));
  }

  @Override
  protected void add(String manifests) throws IOException {
    Files.writeString(directory().resolve("more.yaml"), manifests);
  }

  @Override
  protected void makeUnreadable() throws IOException {
    Files.writeString(directory().resolve("all.yaml"), "kind: [");
  }

  @Test
  void deletesNothingWhenDirectoryIsRenamedAndRestored() throws Exception {
    try (var source = source(2)) {
      source.start(updates::add);
      await().until(() -> edges(last()) == 2);

      Files.move(directory(), temp.resolve("away"));
      await().until(() -> last() instanceof IntentSourceReadResult.Unreadable);
      Files.move(temp.resolve("away"), directory());
      await().until(() -> edges(last()) == 2);
      change(3);
      await().atMost(Duration.ofSeconds(3)).until(() -> edges(last()) == 3);
    }
    assertThat(updates).allMatch(each -> edges(each) == -1 || edges(each) >= 2);
  }

  @Test
  void followsNewDirectoryAtSamePath() throws Exception {
    try (var source = source(1)) {
      source.start(updates::add);
      await().until(() -> edges(last()) == 1);

      Files.move(directory(), temp.resolve("away"));
      source(2).close();
      await().until(() -> edges(last()) == 2);
      change(3);
      await().until(() -> edges(last()) == 3);
    }
  }

  @Test
  void followsConfigMapSymlinkSwap() throws Exception {
    configMap("..first", 1);
    Files.createSymbolicLink(directory().resolve("..data"), Path.of("..first"));
    Files.createSymbolicLink(directory().resolve("all.yaml"), Path.of("..data/all.yaml"));
    try (var source = new DirectoryIntentSource(directory())) {
      source.start(updates::add);
      await().until(() -> edges(last()) == 1);

      configMap("..second", 2);
      var next = Files.createSymbolicLink(directory().resolve("..tmp"), Path.of("..second"));
      Files.move(next, directory().resolve("..data"), StandardCopyOption.ATOMIC_MOVE);
      await().until(() -> edges(last()) == 2);
    }
    assertThat(updates).allMatch(each -> edges(each) >= 1);
  }

  private void configMap(String name, int edges) throws IOException {
    var data = Files.createDirectories(directory().resolve(name));
    Files.writeString(data.resolve("all.yaml"), SampleManifests.fabricOf(edges));
  }

  @Test
  void neverReadsPartialDirectoryDuringRenames() throws Exception {
    source(0).close();
    Files.writeString(directory().resolve("all.yaml"), SampleManifests.fabric());
    for (int i = 0; i <= 20; i++) {
      Files.writeString(directory().resolve("node" + i + ".yaml"), SampleManifests.node(i));
    }
    var done = new AtomicBoolean();
    var mover = Thread.ofPlatform().start(() -> moveBackAndForth(done));
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    for (int round = 0;
        round < 500 || (!sawDirectoryMissing() && System.nanoTime() < deadline);
        round++) {
      updates.add(new ManifestDirectoryReader(directory()).declared());
    }
    done.set(true);
    mover.join();

    assertThat(updates).allMatch(each -> edges(each) == -1 || edges(each) == 20);
    assertThat(updates).anyMatch(IntentSourceReadResult.Unreadable.class::isInstance);
  }

  @Test
  void keepsWatchingWhenListenerThrows() throws Exception {
    try (var source = source(1)) {
      source.start(declared -> {
        updates.add(declared);
        if (updates.size() == 1) {
          throw new StackOverflowError("simulates a parser overflow");
        }
        if (updates.size() == 2) {
          throw new IllegalStateException("simulates a bug");
        }
      });
      await().until(() -> updates.size() == 3);
      change(2);
      await().until(() -> edges(last()) == 2);
    }
  }

  private boolean sawDirectoryMissing() {
    return updates.stream().anyMatch(IntentSourceReadResult.Unreadable.class::isInstance);
  }

  private void moveBackAndForth(AtomicBoolean done) {
    try {
      while (!done.get()) {
        Files.move(directory(), temp.resolve("away"));
        LockSupport.parkNanos(300_000);
        Files.move(temp.resolve("away"), directory());
        LockSupport.parkNanos(300_000);
      }
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }
}
