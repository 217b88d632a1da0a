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

class JoinRateLimiterTest {
    private final JoinRateLimiter pace = new JoinRateLimiter();

    @Test
    void i4_whoAsksWithoutEndHoldsNobodyElseUp() {
        assertThat(allowed("100.71.0.12", 0)).isEqualTo(FloodLimits.CLUSTER_JOINS.burst());
        assertThat(allowed("100.71.0.13", 0)).isEqualTo(FloodLimits.CLUSTER_JOINS.burst());
        assertThat(allowed("100.71.0.12", 2)).isEqualTo(2);
        assertThat(allowed("100.71.0.12", 1_000)).isEqualTo(FloodLimits.CLUSTER_JOINS.burst());
    }

    @Test
    void cloudNodesAskAsOftenAsTheyLike() {
        var cloud = IpAddress.parse("fd71::11");
        pace.exempt(List.of(cloud));
        assertThat(allowed(AkkaHost.of(cloud), 0)).isEqualTo(100);
    }

    @Test
    void i4_theClustersOwnDaemonIsHeldToIt() {
        var config =
                ConfigFactory.parseString(
                                "akka { actor { provider = cluster, typed.library-extensions = [] }, remote.artery.canonical { hostname = 127.0.0.1, port = 0 } }")
                        .withFallback(ConfigFactory.defaultReference());
        var system = ActorSystem.create("limited", new Mailboxes(_ -> {}).setup(config));
        try {
            var asker = new TestKit(system);
            var daemon = Cluster.get(system).clusterCore();
            for (int i = 0; i < 1_000; i++) {
                daemon.tell(new InternalClusterAction.InitJoin(config), asker.getRef());
            }
            daemon.tell(new Identify("last"), asker.getRef());

            int answers = 0;
            while (!(asker.expectMsgClass(Duration.ofSeconds(30), Object.class)
                    instanceof ActorIdentity)) {
                answers++;
            }
            assertThat(answers).isBetween(FloodLimits.CLUSTER_JOINS.burst(), 100);
        } finally {
            TestKit.shutdownActorSystem(system);
        }
    }

    private long allowed(String host, int pauses) {
        long nanos =
                Duration.ofSeconds(FloodLimits.CLUSTER_JOINS.seconds())
                        .multipliedBy(pauses)
                        .toNanos();
        return IntStream.range(0, 100)
                .filter(port -> pace.allows(new Address("akka", "selvedge", host, port), nanos))
                .count();
    }
}
