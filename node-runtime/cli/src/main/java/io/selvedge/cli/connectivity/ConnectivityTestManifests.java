// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.connectivity;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.selvedge.cli.connectivity.ConnectivityProbeCheck.ClientPodRound;
import io.selvedge.cli.connectivity.ConnectivityProbeCheck.Probe;
import io.selvedge.cli.connectivity.ConnectivityTestInputs.TestNode;
import io.selvedge.file.ClasspathResources;
import io.selvedge.intent.KubeObjects;
import io.selvedge.model.TextFormatting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Builds the Kubernetes objects of a connectivity test, and reads the answers of its pods. */
final class ConnectivityTestManifests {
  /** The most probes for one pod, whose answers must fit into a termination message of 4 KiB. */
  static final int MAX_PROBES_PER_POD = 40;

  static final String ACCOUNT = "probe";
  static final String SCRIPT = ClasspathResources.text(ConnectivityTestManifests.class, "probe.sh");

  private ConnectivityTestManifests() {}

  static ObjectNode server(
      String name, TestNode host, List<String> pullSecrets, Duration lifetime) {
    var arguments =
        List.of(
            "serve", "" + ConnectivityProbeCheck.PORT, "" + ConnectivityProbeCheck.CONTROL_PORT);
    var pod = pod(name, host, pullSecrets, lifetime, arguments);
    pod.withObject("/metadata/labels").put("role", "server").put("server", name);
    return pod;
  }

  /**
   * Returns a pod that runs probes and writes their answers to its termination message. The kubelet
   * reports that message itself, so the API server does not have to reach the node.
   *
   * @param retries the time for which a probe that does not meet its expectation is repeated
   */
  static ObjectNode client(
      String name,
      List<Probe> probes,
      List<String> pullSecrets,
      Duration lifetime,
      Duration retries) {
    var arguments =
        new ArrayList<>(List.of("probe", "/dev/termination-log", "" + retries.toSeconds()));
    for (int id = 0; id < probes.size(); id++) {
      arguments.add(probes.get(id).toArgument(id));
    }
    var pod = pod(name, probes.getFirst().from(), pullSecrets, lifetime, arguments);
    pod.withObject("/metadata/labels")
        .put(
            "role",
            probes.getFirst().round() == ClientPodRound.ALLOW ? "allowed-client" : "client");
    return pod;
  }

  /** Returns the answer to the probe with the given index, which is negative if there is none. */
  static ConnectivityProbeCheck.ProbeResult answer(JsonNode pod, int id) {
    var message = pod.at("/status/containerStatuses/0/state/terminated/message").asText();
    for (var line : message.lines().toList()) {
      var words = line.split(" ", 3);
      if (words.length > 1 && words[0].equals(Integer.toString(id))) {
        return new ConnectivityProbeCheck.ProbeResult(
            words[1].equals("ok"), words.length > 2 ? words[2] : "");
      }
    }
    return new ConnectivityProbeCheck.ProbeResult(
        false, "the client pod returned no result: " + describe(pod));
  }

  /** Describes the state of a pod that does not run as expected. */
  static String describe(JsonNode pod) {
    var state = pod.at("/status/containerStatuses/0/state");
    for (var cause : List.of(state.path("waiting"), state.path("terminated"), pod.path("status"))) {
      if (cause.has("reason")) {
        var message = cause.path("message").asText();
        return "%s %s"
            .formatted(cause.path("reason").asText(), TextFormatting.truncate(message, 200))
            .strip();
      }
    }
    return pod.isMissingNode()
        ? "the pod was deleted"
        : "the pod is " + pod.at("/status/phase").asText();
  }

  static ObjectNode service(String server, boolean headless) {
    var service = KubeObjects.create("v1", "Service", headless ? server + "-headless" : server);
    var spec = service.putObject("spec").put("ipFamilyPolicy", "PreferDualStack");
    spec.putObject("selector").put("server", server);
    for (var protocol : List.of("TCP", "UDP")) {
      spec.withArray("ports")
          .addObject()
          .put("name", protocol.toLowerCase(Locale.ROOT))
          .put("protocol", protocol)
          .put("port", ConnectivityProbeCheck.PORT);
    }
    if (headless) {
      spec.put("clusterIP", "None");
    }
    return service;
  }

  /** Returns a policy that isolates the servers, except for their control port. */
  static ObjectNode denyPolicy() {
    return policy("deny", ConnectivityProbeCheck.CONTROL_PORT);
  }

  /** Returns a policy that opens the servers' port to the clients of the round {@code ALLOW}. */
  static ObjectNode allowPolicy() {
    var policy = policy("allow", ConnectivityProbeCheck.PORT);
    policy
        .withArray("/spec/ingress/0/from")
        .addObject()
        .withObject("/podSelector/matchLabels")
        .put("role", "allowed-client");
    return policy;
  }

  private static ObjectNode policy(String name, int port) {
    var policy = KubeObjects.create("networking.k8s.io/v1", "NetworkPolicy", name);
    policy.withObject("/spec/podSelector/matchLabels").put("role", "server");
    policy.withArray("/spec/policyTypes").add("Ingress");
    var ports = policy.withArray("/spec/ingress").addObject().putArray("ports");
    List.of("TCP", "UDP")
        .forEach(each -> ports.addObject().put("protocol", each).put("port", port));
    return policy;
  }

  /** Returns a pod that meets the Pod Security level "restricted". */
  private static ObjectNode pod(
      String name,
      TestNode host,
      List<String> pullSecrets,
      Duration lifetime,
      List<String> arguments) {
    var pod = KubeObjects.create("v1", "Pod", name);
    var spec =
        pod.putObject("spec")
            .put("nodeName", host.name())
            .put("restartPolicy", "Never")
            .put("serviceAccountName", ACCOUNT)
            .put("automountServiceAccountToken", false)
            .put("enableServiceLinks", false)
            .put("terminationGracePeriodSeconds", 1)
            .put("activeDeadlineSeconds", Math.clamp(lifetime.toSeconds(), 1, Integer.MAX_VALUE));
    spec.putArray("tolerations").addObject().put("operator", "Exists");
    pullSecrets.forEach(
        secret -> spec.withArray("imagePullSecrets").addObject().put("name", secret));
    var container =
        spec.putArray("containers")
            .addObject()
            .put("name", "probe")
            .put("image", host.image())
            .put("imagePullPolicy", "IfNotPresent")
            .put("terminationMessagePolicy", "FallbackToLogsOnError");
    // The kubelet expands $(NAME) and reduces $$ to $, so every $ must be doubled.
    container.putArray("command").add("bash").add("-c").add(SCRIPT.replace("$", "$$")).add("probe");
    arguments.forEach(container.putArray("args")::add);
    container.withObject("/resources/requests").put("memory", "8Mi");
    container.withObject("/resources/limits").put("memory", "128Mi");
    var security =
        container
            .putObject("securityContext")
            .put("runAsNonRoot", true)
            .put("runAsUser", 65532)
            .put("runAsGroup", 65532)
            .put("allowPrivilegeEscalation", false)
            .put("readOnlyRootFilesystem", true);
    security.putObject("capabilities").putArray("drop").add("ALL");
    security.putObject("seccompProfile").put("type", "RuntimeDefault");
    return pod;
  }
}
