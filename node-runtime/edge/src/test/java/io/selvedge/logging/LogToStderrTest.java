// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import org.junit.jupiter.api.Test;

class LogToStderrTest {
  private static String logAt(String level) {
    var context = new LoggerContext();
    context.setMDCAdapter(new LogbackMDCAdapter());
    int start = LogToStderr.recentLines().length();
    LogToStderr.configure(context, level);
    context.getLogger("io.selvedge.node.NodeAgent").info("own progress");
    context.getLogger("akka.cluster.Cluster").info("manual cluster join required");
    context.getLogger("akka.cluster.Cluster").warn("Marking node as UNREACHABLE");
    context.getLogger("akka.stream.Materializer").warn("cause: {}", "StreamTcpException");
    context
        .getLogger("akka.stream.Materializer")
        .warn("cause: {}", "OutboundStreamStopIdleSignal$");
    context.getLogger("akka.stream.Materializer").warn("cause: {}", "SSLHandshakeException");
    context.getLogger("akka.cluster.sbr.SplitBrainResolver").warn("SBR took decision");
    context.getLogger("akka.remote.artery.Encoder").error("Failed to serialize");
    return LogToStderr.recentLines().substring(start);
  }

  @Test
  void showsOnlyRealFailuresOfAkka() {
    assertThat(logAt("INFO"))
        .contains("own progress", "SSLHandshakeException", "SBR", "Failed to serialize")
        .hasLineCount(4);
  }

  @Test
  void showsEverythingAtDebugLevel() {
    assertThat(logAt("DEBUG")).hasLineCount(8);
  }
}
