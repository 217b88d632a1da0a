// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import com.typesafe.config.ConfigFactory;
import io.selvedge.actors.authority.EntityFactory;
import io.selvedge.actors.authority.FabricFixture;
import io.selvedge.actors.behavior.EntityMessage.CommandReply;
import io.selvedge.actors.behavior.EntityMessage.CommandRequest;
import io.selvedge.actors.command.FabricCommand;
import io.selvedge.actors.command.NodeCommand;
import io.selvedge.actors.command.NodeSpec;
import io.selvedge.actors.entity.CommandEnvelope;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.persistence.JournalDatabase;
import io.selvedge.actors.persistence.TestJournals;
import io.selvedge.actors.serialization.JournalJacksonModule;
import java.nio.file.Path;
import java.time.Duration;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EntityBehaviorTest {
  @Test
  void leavesTheRequestForAddressesToTheSenderOfTheDeclaration(@TempDir Path directory)
      throws Exception {
    var id = new EntityId(EntityKind.NODE, "beijing/uid-1");
    var definition = new EntityFactory("beijing", FabricFixture.signer()).of(id);
    var node = FabricFixture.of(1).desiredState().intent().nodes().values().iterator().next();
    var spec = new NodeSpec(node, 1, null, new TreeSet<>(), new TreeSet<>());
    var sent = new CopyOnWriteArrayList<CommandEnvelope>();
    try (var journal =
        JournalDatabase.open(TestJournals.file(directory), TestJournals.singleNode("c1"))) {
      var kit =
          ActorTestKit.create(
              ConfigFactory.parseString("akka.actor.provider = local")
                  .withFallback(journal.settings())
                  .withFallback(JournalJacksonModule.settings())
                  .withFallback(ConfigFactory.load())
                  .resolve());
      try {
        var callbacks = new EntityBehavior.Callbacks(_ -> {}, sent::add);
        var replies = kit.<CommandReply>createTestProbe();
        var declare = new NodeCommand.SetDesiredState(new IntentVersion(1, 1), spec);

        kit.spawn(EntityBehavior.create(id, definition, callbacks))
            .tell(new CommandRequest(declare, replies.ref()));

        assertThat(replies.receiveMessage(Duration.ofMinutes(1)).outgoing())
            .extracting(CommandEnvelope::command)
            .singleElement()
            .isInstanceOf(FabricCommand.Allocate.class);
        assertThat(sent).isEmpty();
      } finally {
        kit.shutdownTestKit();
      }
    }
  }
}
