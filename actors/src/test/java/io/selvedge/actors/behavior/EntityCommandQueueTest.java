// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.behavior;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.BehaviorTestKit;
import akka.actor.typed.javadsl.Behaviors;
import io.selvedge.actors.behavior.EntityMessage.CommandRequest;
import io.selvedge.actors.behavior.EntityMessage.ProcessNext;
import io.selvedge.actors.entity.EntityKind;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.resource.ResourceCommand;
import java.util.ArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/**
 * Checks that an entity receives messages in order, each only after the previous message has been
 * processed.
 */
class EntityCommandQueueTest {
  @Test
  void queuesCommandsWhileEntityIsBusy() {
    var received = new ArrayList<EntityMessage>();
    var queue = new AtomicReference<EntityCommandQueue>();
    var entity =
        BehaviorTestKit.create(
            Behaviors.<EntityMessage>setup(context -> {
              queue.set(new EntityCommandQueue(context.getSelf()));
              return Behaviors.intercept(
                  queue::get,
                  Behaviors.receiveMessage(message -> {
                    received.add(message);
                    return Behaviors.same();
                  }));
            }));

    entity.run(order(1));
    entity.run(order(2));
    entity.run(order(3));
    assertThat(received).containsExactly(order(1));

    for (int turn = 2; turn <= 3; turn++) {
      queue.get().done();
      entity.selfInbox().expectMessage(new ProcessNext());
      entity.run(new ProcessNext());
      assertThat(received).hasSize(turn).endsWith(order(turn));
    }
    queue.get().done();
    assertThat(entity.selfInbox().hasMessages()).isFalse();
  }

  private static EntityMessage order(int revision) {
    var version = new IntentVersion(1, revision);
    return new CommandRequest(new ResourceCommand.Remove(EntityKind.COMMUNITY, version), null);
  }
}
