// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import org.junit.jupiter.api.Test;

class AgentPodTest {
  @Test
  void failureHasWholeTerminationMessageOnOneLine() {
    var cause = "x".repeat(2_000);
    var pod = new ObjectMapper().createObjectNode();
    pod.withObject("/status")
        .putArray("containerStatuses")
        .addObject()
        .withObject("/lastState/terminated")
        .put("exitCode", 1)
        .put("message", cause + "\nno\033 JVM\nA fatal exception has occurred\n");

    assertThat(AgentPod.of(pod).failure())
        .isEqualTo("exited with code 1: " + cause + " | no  JVM | A fatal exception has occurred");
  }

  @Test
  void omitsTheRoutineLogLinesBeforeACrash() {
    var pod = new ObjectMapper().createObjectNode();
    pod.withObject("/status")
        .withArray("containerStatuses")
        .addObject()
        .withObject("/lastState/terminated")
        .put("exitCode", 70)
        .put(
            "message",
            """
            end of a line that the kubelet has cut
            2027-01-05T08:14:38.638Z INFO  i.s.n.p.TunnelPathController updating path routes
            2027-01-05T08:14:39.001Z ERROR i.s.n.Watchdog components are hung
            """);

    assertThat(AgentPod.of(pod).failure()).isEqualTo("exited with code 70: components are hung");
  }
}
