// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.failover;

import io.selvedge.actors.authority.EntityFactory;
import io.selvedge.actors.behavior.ShardedEntityClient;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.JournalException;
import io.selvedge.actors.persistence.JournalSettings;
import io.selvedge.actors.persistence.PersistenceIds;
import io.selvedge.actors.sharding.CloudNode;
import io.selvedge.actors.sharding.CloudNodeLocation;
import io.selvedge.membership.TlsStores;
import io.selvedge.model.IpAddress;
import io.selvedge.pki.RecordKeyPair;
import io.selvedge.replication.record.RecordSigner;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The main class of a cloud node process in the failover test, including its load clients. The
 * process writes {@link CloudProcessMessage} messages to standard output, reads {@link
 * ControlCommand} lines from standard input, and exits when standard input is closed.
 */
final class CloudMain {
  /** A command that the test sends to the cloud node process. */
  enum ControlCommand {
    START_LOAD,
    STOP_LOAD,
    PARTITION,
    HEAL
  }

  static final String FABRIC = "beijing";

  /**
   * The name of the authority's key file, which is in the same directory as the node's TLS stores.
   */
  static final String KEY_FILE = "authority.key";

  /**
   * The original standard output, which is reserved for messages to the test. All other output is
   * redirected to standard error.
   */
  private static final PrintStream TEST_OUTPUT = System.out;

  private static final Duration STATE_INTERVAL = Duration.ofMillis(250);

  private CloudMain() {}

  /**
   * Runs the cloud node. The arguments are the data directory, the node's address, the port, the
   * journal URL and the password file, followed by the addresses of all cloud nodes.
   */
  public static void main(String[] arguments) throws Exception {
    System.setOut(System.err);
    var directory = Path.of(arguments[0]);
    var all = Arrays.stream(arguments).skip(5).map(IpAddress::parse).toList();
    var location =
        new CloudNodeLocation(
            IpAddress.parse(arguments[1]),
            all,
            Integer.parseInt(arguments[2]),
            TlsStores.in(directory));
    var journal = open(JournalSettings.parse(arguments[3], arguments[4], directory), location);
    var keys = RecordKeyPair.fromPem(Files.readString(directory.resolve(KEY_FILE)));
    var entities =
        new ShardedEntityClient(
            journal,
            new EntityFactory(FABRIC, new RecordSigner(keys.privateKey(), keys.recordKey())),
            records ->
                records.stream().map(CloudProcessMessage.Published::of).forEach(CloudMain::print));
    var node = new CloudNode(location, journal, entities.sharding());
    var _ =
        Executors.newSingleThreadScheduledExecutor(
                Thread.ofPlatform().daemon().name("state").factory())
            .scheduleWithFixedDelay(
                () -> print(new CloudProcessMessage.State(node.up(), hostsFabricEntity(node))),
                0,
                STATE_INTERVAL.toMillis(),
                TimeUnit.MILLISECONDS);
    processCommands(
        node, new LoadClients(entities, location.address().toString(), CloudMain::print));
    Runtime.getRuntime().halt(0);
  }

  /** Opens the journal, retrying until it succeeds, as a real cloud node does. */
  private static JournalDatabase open(JournalSettings settings, CloudNodeLocation location) {
    while (true) {
      try {
        return JournalDatabase.open(settings, location.modeCheck());
      } catch (JournalException notYet) {
        System.out.println(location.address() + ": " + notYet.getMessage());
      }
    }
  }

  private static void processCommands(CloudNode node, LoadClients clients) throws IOException {
    var commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (var command = commands.readLine(); command != null; command = commands.readLine()) {
      switch (ControlCommand.valueOf(command)) {
        case START_LOAD -> clients.start();
        case STOP_LOAD -> clients.stop();
        case PARTITION -> node.partition();
        case HEAL -> node.heal();
      }
    }
  }

  private static void print(CloudProcessMessage message) {
    TEST_OUTPUT.println(message.line());
  }

  private static boolean hostsFabricEntity(CloudNode node) {
    try {
      return node.system()
          .actorSelection(
              "/system/sharding/" + PersistenceIds.kind(EntityKind.FABRIC) + "/*/" + FABRIC)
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
}
