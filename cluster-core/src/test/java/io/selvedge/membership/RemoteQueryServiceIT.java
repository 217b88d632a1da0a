// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import static io.selvedge.membership.TestNodes.CLOUD1;
import static io.selvedge.membership.TestNodes.EDGE1;
import static io.selvedge.membership.TestNodes.EDGE2;
import static io.selvedge.membership.TestNodes.EDGE3;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes that ask each other over real TLS on loopback. */
@Tag("cluster")
class RemoteQueryServiceIT {
    @TempDir private Path folder;
    private TestNodes nodes;

    @BeforeEach
    void open() {
        nodes = new TestNodes(folder);
    }

    @AfterEach
    void close() {
        nodes.close();
    }

    @Test
    void whoMayAskIsAnswered() throws IOException {
        var cloud = nodes.start(nodes.cloud(CLOUD1));
        var other = nodes.start(nodes.edge(EDGE2, "plant-b"));
        nodes.start(
                nodes.edge(EDGE1, "plant-a"),
                new RemoteQueryService(
                        (asker, line) -> asker.equals(CLOUD1) ? asker + " said " + line : ""));
        await().atMost(Duration.ofSeconds(30))
                .ignoreExceptions()
                .untilAsserted(
                        () -> assertThat(ask(cloud, EDGE1, 2)).isEqualTo("127.0.77.10 said hello"));
        await().until(() -> !other.uptime().isZero());
        assertThatThrownBy(() -> ask(other, EDGE1, 2)).isInstanceOf(CompletionException.class);
        assertThatThrownBy(() -> ask(cloud, EDGE3, 1)).isInstanceOf(CompletionException.class);
        assertThatThrownBy(() -> ask(cloud, EDGE3, 20))
                .as("nobody waits twice for the dead")
                .hasRootCauseInstanceOf(ConnectException.class);
    }

    @Test
    void whoAskedIsNotLeftWaitingWhenThePlaneRestarts() throws IOException {
        var cloud = nodes.start(nodes.cloud(CLOUD1));
        await().atMost(Duration.ofSeconds(30)).until(() -> !cloud.uptime().isZero());
        var answer = cloud.ask(EDGE3, "hello", Duration.ofSeconds(5)).toCompletableFuture();
        cloud.kill();
        await().atMost(Duration.ofSeconds(20)).until(answer::isCompletedExceptionally);
    }

    private static String ask(AkkaClusterManager from, IpAddress node, int seconds) {
        return from.ask(node, "hello", Duration.ofSeconds(seconds)).toCompletableFuture().join();
    }
}
