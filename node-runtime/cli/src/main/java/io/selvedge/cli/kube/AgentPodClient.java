// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.kube;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.client.LocalPortForward;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandFailure;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.intent.KubeObjects;
import io.selvedge.kube.client.KubeApiClient;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.URLEncoder;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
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

  private static final Duration FAILOVER_TIMEOUT = Duration.ofSeconds(45);
  private static final Duration DIAGNOSTICS_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);
  private static final int ATTEMPTS_BEFORE_NOTICE = 3;

  /** The file that exists only in the pod of the active authority. */
  private static final String ACTIVE_FILE = "/var/lib/selvedge/node/active";

  /** A request that succeeds only for the active authority, by the name of a node or pod. */
  public interface ActiveProbe<T> {
    T send(String name) throws IOException, InterruptedException;
  }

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

  private final PrintWriter progress;

  public AgentPodClient(KubeApiClient client) {
    this(client, new PrintWriter(System.err, true, Charset.defaultCharset()));
  }

  /** Creates a client that prints a message when it waits for a failover. */
  public AgentPodClient(KubeApiClient client, PrintWriter progress) {
    this.client = client;
    this.progress = progress;
  }

  /** Returns the pods of all node agents, sorted by node. */
  public List<Pod> all() throws IOException {
    return list("");
  }

  /** Returns the running pod of the active authority, and waits for it during a failover. */
  public Pod authority() throws IOException {
    return authorityWith(ACTIVE_FILE, FAILOVER_TIMEOUT);
  }

  /** Returns the pod of the active authority, or else of any authority node that responds. */
  public Pod authorityOrStandby() throws IOException {
    try {
      return authorityWith(ACTIVE_FILE, DIAGNOSTICS_TIMEOUT);
    } catch (CommandException _) {
      var pod = authorityWith("/", DIAGNOSTICS_TIMEOUT.multipliedBy(2));
      progress.printf("warning: no authority node is active; asking %s%n", pod.node()).flush();
      return pod;
    }
  }

  /** Returns the pod of the only authority, or of the first one that has a file. */
  private Pod authorityWith(String file, Duration timeout) throws IOException {
    var nodes = KubeObjects.authorityNodes(fabric());
    if (nodes.size() == 1) {
      return authorityOn(nodes.getFirst());
    }
    return firstReply(
        nodes,
        timeout,
        node -> {
          var pod = authorityOn(node);
          var ignored = OutputStream.nullOutputStream();
          // The image has no program 'test'.
          if (exec(pod, List.of("ls", "-d", file), ignored, ignored) != 0) {
            throw new IOException("it is a standby node");
          }
          return pod;
        });
  }

  /**
   * Returns the authority's running pod on a node that the Fabric specifies. Labels alone do not
   * identify this pod, because a kubelet can create a pod with any labels.
   */
  public Pod authorityOn(String node) throws IOException {
    return running(
        cloudPods().stream().filter(pod -> pod.node().equals(node)).toList(),
        "of the authority on the node " + node);
  }

  /** Returns the reply of the active authority, and waits for it during a failover. */
  public <T> T firstReply(List<String> names, ActiveProbe<T> probe) throws IOException {
    return firstReply(names, FAILOVER_TIMEOUT, probe);
  }

  /** Repeats a probe for all names at once, because a request to a dead kubelet hangs. */
  private <T> T firstReply(List<String> names, Duration timeout, ActiveProbe<T> probe)
      throws IOException {
    var failures = new ConcurrentSkipListMap<String, String>();
    var isAnnounced = new AtomicBoolean();
    var tasks = new ArrayList<Callable<T>>();
    for (var name : names) {
      failures.put(name, "it does not respond");
      tasks.add(() -> {
        for (int attempt = 1; ; attempt++) {
          try {
            return probe.send(name);
          } catch (IOException | CommandException failed) {
            if (failed instanceof CommandException denied && denied.code() == ExitCode.REFUSED) {
              throw denied;
            }
            failures.put(name, CommandFailure.firstLine(failed).split(";", 2)[0]);
          }
          Thread.sleep(RETRY_DELAY);
          if (attempt == ATTEMPTS_BEFORE_NOTICE && !isAnnounced.getAndSet(true)) {
            progress.printf("waiting for an authority node to become active%n").flush();
          }
        }
      });
    }
    var threads = Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory());
    try {
      return threads.invokeAny(tasks, timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException expired) {
      throw new CommandException(
          ExitCode.UNREACHABLE,
          "no authority node is active %s; check that most of these nodes and the database are running"
              .formatted(failures),
          expired);
    } catch (ExecutionException failed) {
      throw failed.getCause() instanceof RuntimeException cause
          ? cause
          : new RuntimeException(failed);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    } finally {
      threads.shutdownNow();
    }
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
