// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.kube;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.client.LocalPortForward;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.intent.KubeObjects;
import io.selvedge.kube.client.KubeApiClient;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.URLEncoder;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the pods in which Selvedge's node agents run, and runs commands in them. All methods block,
 * and report expected failures as a {@link CommandException} with a message for the user.
 */
public final class AgentPodClient {
  /** The namespace of all of Selvedge's pods. */
  public static final String NAMESPACE = "selvedge";

  /** The API path of the pods in that namespace. */
  public static final String PATH = "/api/v1/namespaces/selvedge/pods";

  static final String FABRICS = "/apis/selvedge.io/v1alpha1/fabrics";

  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(30);

  /** The pod of a node agent, as the API server returned it. */
  public record Pod(JsonNode json) {
    public String name() {
      return KubeObjects.name(json);
    }

    public String node() {
      return json.at("/spec/nodeName").asText();
    }

    public boolean isReady() {
      return json.at("/status/containerStatuses/0/ready").asBoolean();
    }

    /** Returns whether the agent's container is running, so that commands can run in it. */
    public boolean isRunning() {
      return json.at("/status/phase").asText().equals("Running")
          && json.at("/status/containerStatuses/0/state/waiting").isMissingNode()
          && json.at("/status/containerStatuses/0/state/terminated").isMissingNode();
    }

    public boolean runsAuthority() {
      return component().equals("cloud");
    }

    /** Returns whether a kubelet created the pod, so that none of its fields is trusted. */
    boolean isMirror() {
      return json.at("/metadata/annotations").has("kubernetes.io/config.mirror");
    }

    String component() {
      return json.at("/metadata/labels/app.kubernetes.io~1component").asText();
    }

    String path() {
      return PATH + "/" + name();
    }
  }

  /** The exit code and the captured output of a command. */
  public record ExecResult(int exitCode, String out, String err) {}

  final KubeApiClient client;

  public AgentPodClient(KubeApiClient client) {
    this.client = client;
  }

  /** Returns the pods of all node agents, sorted by node. */
  public List<Pod> all() throws IOException {
    return list("");
  }

  /**
   * Returns the running pod of the authority, on the node that the Fabric specifies. Labels alone
   * do not identify this pod: a kubelet can create a pod with any labels, and further cloud pods do
   * not have the authority's directory.
   */
  public Pod authority() throws IOException {
    var node = authorityNode(fabric());
    return running(
        cloudPods().stream().filter(pod -> pod.node().equals(node)).toList(),
        "of the authority on the node " + node);
  }

  /** Returns the name of the node on which a Fabric places the authority. */
  public static String authorityNode(JsonNode fabric) {
    return fabric
        .at("/metadata/annotations/selvedge.io~1authority-node")
        .asText(fabric.at("/spec/connectors/0/node").asText());
  }

  /** Returns the names of all authority nodes of a Fabric. */
  public static List<String> authorityNodes(JsonNode fabric) {
    var more = fabric.at("/metadata/annotations/selvedge.io~1more-authority-nodes").asText();
    return List.of((authorityNode(fabric) + "," + more).split(",", 0));
  }

  /** Returns the pod with a name, or null if it does not run or a kubelet has created it. */
  public @Nullable Pod named(String name) throws IOException {
    var pod = new Pod(client.get(PATH + "/" + name));
    return pod.isRunning() && !pod.isMirror() ? pod : null;
  }

  List<Pod> cloudPods() throws IOException {
    return list(",app.kubernetes.io/component%3Dcloud");
  }

  /** Returns the running pod on a node, or the pod of the authority if {@code node} is null. */
  public Pod onNode(@Nullable String node) throws IOException {
    if (node == null) {
      return authority();
    }
    var name = URLEncoder.encode(node, StandardCharsets.UTF_8);
    return running(list("&fieldSelector=spec.nodeName%3D" + name), "on the node " + node);
  }

  /** Returns the cluster's Fabric object, and fails if Selvedge is not installed. */
  public JsonNode fabric() throws IOException {
    return client.list(FABRICS).stream()
        .findFirst()
        .orElseThrow(() ->
            CommandException.notFound(
                "Selvedge is not installed in the cluster of %s; run 'selvedge install', or select another cluster with --context"
                    .formatted(client)));
  }

  /** Runs {@code selvedge} with the given arguments in a pod, and captures its output. */
  public ExecResult selvedge(Pod pod, String... arguments) throws IOException {
    var command = new ArrayList<>(List.of(arguments));
    command.addFirst("selvedge");
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    int code = exec(pod, command, out, err);
    return new ExecResult(
        code, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
  }

  /**
   * Runs a command without input in a pod, streams its output, and returns its exit code. The
   * command is terminated if the calling thread is interrupted or this process exits.
   */
  public int exec(Pod pod, List<String> command, OutputStream out, OutputStream err)
      throws IOException {
    return exec(pod, command, InputStream.nullInputStream(), 0, out, err);
  }

  /** Runs a command in a pod, with {@code inputBytes} bytes of {@code in} as its input. */
  public int exec(
      Pod pod,
      List<String> command,
      InputStream in,
      long inputBytes,
      OutputStream out,
      OutputStream err)
      throws IOException {
    return new PodExecSession(pod, out, err).run(client, command, in, inputBytes);
  }

  /**
   * Forwards a loopback port of this host to a port of a pod, until the result is closed.
   *
   * @param localPort the local port, or 0 for any free port
   */
  public LocalPortForward portForward(Pod pod, int podPort, int localPort) {
    return client
        .fabric8()
        .pods()
        .inNamespace(NAMESPACE)
        .withName(pod.name())
        .portForward(podPort, InetAddress.getLoopbackAddress(), localPort);
  }

  /**
   * Sends a line to a port of a pod, and returns the reply, which is empty after a failure. No
   * local port is opened, so other users of this host cannot send such a request.
   */
  public byte[] requestLine(Pod pod, int port, String line)
      throws IOException, InterruptedException {
    var request = Pipe.open();
    var reply = new ByteArrayOutputStream();
    // The request stays open, because its end would stop the forwarding before the reply
    // arrives.
    try (var sink = request.sink();
        var forward =
            client
                .fabric8()
                .pods()
                .inNamespace(NAMESPACE)
                .withName(pod.name())
                .portForward(port, request.source(), Channels.newChannel(reply))) {
      sink.write(StandardCharsets.UTF_8.encode(line + "\n"));
      var until = Instant.now().plus(REPLY_TIMEOUT);
      while (forward.isAlive() && Instant.now().isBefore(until)) {
        Thread.sleep(50);
      }
    }
    return reply.toByteArray();
  }

  private List<Pod> list(String filter) throws IOException {
    return client.list(PATH + "?labelSelector=selvedge.io/placement" + filter).stream()
        .map(Pod::new)
        .filter(pod -> !pod.isMirror())
        .sorted(Comparator.comparing(Pod::node))
        .toList();
  }

  private Pod running(List<Pod> pods, String location) throws IOException {
    var found = pods.stream().filter(Pod::isRunning).min(Comparator.comparing(p -> !p.isReady()));
    if (found.isPresent()) {
      return found.get();
    }
    var _ = fabric();
    throw new CommandException(
        ExitCode.UNREACHABLE,
        "no Selvedge pod %s is running; to list the pods, run 'kubectl -n selvedge get pods -o wide'"
            .formatted(location));
  }
}
