// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.authority;

import akka.actor.ActorSystem;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.audit.AuditRetention;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.persistence.PersistenceIds;
import io.selvedge.api.SampleAuditHistory;
import io.selvedge.authority.files.AuthorityDirectories;
import io.selvedge.bootstrap.CloudNodeDiscoverySources;
import io.selvedge.membership.AkkaClusterComponent;
import io.selvedge.membership.AkkaClusterManager;
import io.selvedge.membership.AkkaClusterSettings;
import io.selvedge.membership.AkkaClusterTimings;
import io.selvedge.membership.TlsPeerAuthorizer;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import io.selvedge.replication.record.SignedRecord;
import java.io.FileReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the production authority of one cloud node in a separate process. Instead of running a node
 * agent, it loads the replicated records from the file {@value #RECORDS_FILE} and prints each
 * record that it publishes.
 */
final class CloudNodeMain {
  static final String SETTINGS = "node.properties";
  static final String RECORDS_FILE = "held";
  static final String CLUSTER = "beijing";
  static final String RECORD = "record ";
  static final String STATE = "state ";

  private static final PrintStream STDOUT =
      new PrintStream(System.out, true, StandardCharsets.UTF_8);

  private final Path home;
  private final Properties settings = new Properties();
  private final Set<SignedRecord> storedRecords = ConcurrentHashMap.newKeySet();
  private volatile @Nullable ActorSystem system;

  private CloudNodeMain(Path home) throws Exception {
    this.home = home;
    try (var reader = new FileReader(home.resolve(SETTINGS).toFile(), StandardCharsets.UTF_8)) {
      settings.load(reader);
    }
    if (Files.exists(home.resolve(RECORDS_FILE))) {
      for (var line : Files.readAllLines(home.resolve(RECORDS_FILE))) {
        storedRecords.add(SignedRecord.parse(Bytes.ofHex(line)));
      }
    }
  }

  /** Runs until the process is killed or its parent closes standard input. */
  public static void main(String[] arguments) throws Exception {
    new CloudNodeMain(Path.of(arguments[0])).start();
    while (System.in.read() >= 0) {
      // The parent sends no input, so this only waits for the end of the stream.
    }
    Runtime.getRuntime().halt(0);
  }

  private void start() throws IOException {
    var address = IpAddress.parse(setting("address"));
    var all = Stream.of(setting("all").split(" ")).map(IpAddress::parse).toList();
    var stores = TlsStores.in(home);
    var authority =
        AuthorityWithoutAgent.open(
            new CloudAuthority.Parameters(
                CLUSTER,
                setting("address"),
                new TreeSet<>(List.of(setting("all").split(" "))),
                home.resolve(AuthorityDirectories.KEY_FILE),
                JournalSettings.parse(setting("journal"), setting("password"), home),
                new CloudAuthority.ApiParameters(
                    address,
                    number("api-port"),
                    stores,
                    _ -> true,
                    Map::of,
                    SampleAuditHistory::diagnosticsReply),
                directories(),
                new CloudNodeDiscoverySources(Map::of, all, home, setting("pod-selector")),
                new AuditRetention(Duration.ZERO)),
            _ -> CompletableFuture.completedFuture(List.copyOf(storedRecords)),
            this::publish);
    var manager =
        AkkaClusterManager.start(
            new AkkaClusterSettings(
                address, number("port"), true, stores, new TlsPeerAuthorizer((_, _) -> true)),
            AkkaClusterTimings.defaults(),
            authority.component().and(new SystemCapture()));
    manager.update(all);
    var _ =
        Executors.newSingleThreadScheduledExecutor(
                Thread.ofPlatform().daemon().name("state").factory())
            .scheduleWithFixedDelay(() -> printState(manager), 0, 250, TimeUnit.MILLISECONDS);
  }

  private @Nullable AuthorityDirectories directories() {
    var manifestsRoot = setting("fed");
    return manifestsRoot.isEmpty()
        ? null
        : new AuthorityDirectories(
            Path.of(manifestsRoot).resolve("intent"),
            Path.of(manifestsRoot).resolve("registrations"),
            home);
  }

  private void publish(List<SignedRecord> records) {
    for (var record : records) {
      if (storedRecords.add(record)) {
        print(RECORD + record.bytes().hex());
      }
    }
  }

  private void printState(AkkaClusterManager manager) {
    long up =
        manager.members().stream()
            .filter(member -> member.status().equals("Up") && member.reachable())
            .count();
    print(STATE + up + " " + hostsFabricEntity());
  }

  private boolean hostsFabricEntity() {
    var current = system;
    try {
      return current != null
          && current
              .actorSelection(
                  "/system/sharding/" + PersistenceIds.kind(EntityKind.FABRIC) + "/*/" + CLUSTER)
              .resolveOne(Duration.ofSeconds(1))
              .toCompletableFuture()
              .get(1, TimeUnit.SECONDS)
              .path()
              .address()
              .hasLocalScope();
    } catch (ExecutionException | TimeoutException | IllegalStateException elsewhere) {
      return false;
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private static synchronized void print(String line) {
    STDOUT.println(line);
  }

  private String setting(String name) {
    return settings.getProperty(name, "");
  }

  private int number(String name) {
    return Integer.parseInt(setting(name));
  }

  /** Captures the current actor system. */
  private final class SystemCapture implements AkkaClusterComponent {
    @Override
    public Config settings() {
      return ConfigFactory.empty();
    }

    @Override
    public void startOn(akka.actor.typed.ActorSystem<?> started) {
      system = started.classicSystem();
    }
  }
}
