// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.ActorIdentity;
import akka.actor.ActorSystem;
import akka.actor.Address;
import akka.actor.Identify;
import akka.cluster.Cluster;
import akka.cluster.InternalClusterAction;
import akka.testkit.javadsl.TestKit;
import com.typesafe.config.ConfigFactory;
import io.selvedge.model.IpAddress;
import io.selvedge.ratelimit.FloodLimits;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class AkkaJoinRateLimiterTest {
  private final AkkaJoinRateLimiter limiter = new AkkaJoinRateLimiter();

  @Test
  void limitsJoinRequestsPerNode() {
    assertThat(allowed("100.71.0.12", 0)).isEqualTo(FloodLimits.CLUSTER_JOINS.burst());
    assertThat(allowed("100.71.0.13", 0)).isEqualTo(FloodLimits.CLUSTER_JOINS.burst());
    assertThat(allowed("100.71.0.12", 2)).isEqualTo(2);
    assertThat(allowed("100.71.0.12", 1_000)).isEqualTo(FloodLimits.CLUSTER_JOINS.burst());
  }

  @Test
  void exemptsCloudNodes() {
    var cloud = IpAddress.parse("fd71::11");
    limiter.exempt(List.of(cloud));
    assertThat(allowed(AkkaAddressConverter.of(cloud), 0)).isEqualTo(100);
  }

  @Test
  void limitsJoinRequestsToClusterDaemon() {
    var config =
        ConfigFactory.parseString(
                "akka { actor { provider = cluster, typed.library-extensions = [] },"
                    + " remote.artery.canonical { hostname = 127.0.0.1, port = 0 } }")
            .withFallback(ConfigFactory.defaultReference());
    var system = ActorSystem.create("limited", new MailboxLimiter(_ -> {}).setup(config));
    try {
      var requester = new TestKit(system);
      var daemon = Cluster.get(system).clusterCore();
      for (int i = 0; i < 1_000; i++) {
        daemon.tell(new InternalClusterAction.InitJoin(config), requester.getRef());
      }
      daemon.tell(new Identify("last"), requester.getRef());

      int answers = 0;
      while (!(requester.expectMsgClass(Duration.ofSeconds(30), Object.class)
          instanceof ActorIdentity)) {
        answers++;
      }
      assertThat(answers).isBetween(FloodLimits.CLUSTER_JOINS.burst(), 100);
    } finally {
      TestKit.shutdownActorSystem(system);
    }
  }

  private long allowed(String host, int intervals) {
    long nanos =
        Duration.ofSeconds(FloodLimits.CLUSTER_JOINS.seconds()).multipliedBy(intervals).toNanos();
    return IntStream.range(0, 100)
        .filter(port -> limiter.allows(new Address("akka", "selvedge", host, port), nanos))
        .count();
  }
}
