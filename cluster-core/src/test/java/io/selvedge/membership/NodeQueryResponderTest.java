// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import static io.selvedge.membership.TestNodes.CLOUD1;
import static io.selvedge.membership.TestNodes.EDGE1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import akka.actor.testkit.typed.javadsl.BehaviorTestKit;
import akka.actor.testkit.typed.javadsl.TestInbox;
import io.selvedge.membership.NodeQueryResponder.Query;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class NodeQueryResponderTest {
  private final TestInbox<String> replies = TestInbox.create();

  @Test
  void sendsNoReplyForAnEmptyAnswer() {
    var service = new NodeQueryResponder((requester, line) -> requester.equals(CLOUD1) ? line : "");
    var actor = BehaviorTestKit.create(service.behavior());
    actor.run(new Query(EDGE1, "denied", replies.getRef()));
    actor.run(new Query(CLOUD1, "allowed", replies.getRef()));
    await().until(replies::hasMessages);
    assertThat(replies.getAllReceived()).containsExactly("allowed");
  }

  @Test
  void dropsQueriesAboveTheConcurrencyLimit() {
    var release = new CompletableFuture<String>();
    var service = new NodeQueryResponder((_, line) -> line + release.join());
    var actor = BehaviorTestKit.create(service.behavior());
    for (int i = 0; i < NodeQueryResponder.MAX_CONCURRENT; i++) {
      actor.run(new Query(CLOUD1, "accepted", replies.getRef()));
    }
    actor.run(new Query(CLOUD1, "dropped", replies.getRef()));
    release.complete("");
    for (int i = 0; i < NodeQueryResponder.MAX_CONCURRENT; i++) {
      await().until(replies::hasMessages);
      assertThat(replies.receiveMessage()).isEqualTo("accepted");
    }
    assertThat(replies.hasMessages()).isFalse();
  }
}
