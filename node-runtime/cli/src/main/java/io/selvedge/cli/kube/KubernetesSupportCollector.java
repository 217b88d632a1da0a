// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.kube;

import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.CommandFailure;
import io.selvedge.intent.IntentObjectKind;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Adds the objects, events, logs and node bundles of a Kubernetes cluster to a support bundle. */
public final class KubernetesSupportCollector {
  /** The commands whose output describes the fabric as the authority sees it. */
  public static final List<String> AUTHORITY_COMMANDS =
      List.of("status", "status -o json", "doctor", "get enrollments", "cluster list");

  private static final String LOG_QUERY = "/log?tailLines=5000&limitBytes=4194304&container=node";

  private final KubeApiClient client;
  private final AgentPodClient pods;
  private AgentPodClient.@Nullable Pod authority;

  /** Limits the processes in the authority's pod, which share its memory. */
  private final Semaphore authorityCommands = new Semaphore(3);

  public KubernetesSupportCollector(KubeApiClient client) {
    this.client = client;
    this.pods = new AgentPodClient(client);
  }

  /** Returns the name of the file for the output of one of the {@link #AUTHORITY_COMMANDS}. */
  public static String fileOf(String command) {
    return "authority/"
        + (command.endsWith("json")
            ? command.replace(" -o ", ".")
            : command.replace(' ', '-') + ".txt");
  }

  /** Adds all parts. Edges come last, because requests to them often time out. */
  public void addTo(FabricSupportBundle bundle) throws IOException {
    var all = new ArrayList<>(pods.all());
    if (all.isEmpty()) {
      var _ = pods.fabric();
    }
    for (var kind : IntentObjectKind.values()) {
      if (kind != IntentObjectKind.POD) { // The pods of applications may contain any secret.
        addObjects(bundle, kind.plural(), KubeApiClient.path(kind));
      }
    }
    addObjects(bundle, "pods", AgentPodClient.PATH);
    addObjects(bundle, "daemonsets", "/apis/apps/v1/namespaces/selvedge/daemonsets");
    addObjects(
        bundle,
        "operator",
        "/api/v1/namespaces/selvedge/configmaps?fieldSelector=metadata.name%3Doperator");
    addObjects(bundle, "events", "/api/v1/namespaces/selvedge/events");
    for (var kind : List.of("Node", "Fabric", "Community", "Cluster")) {
      addObjects(
          bundle,
          "events-" + kind.toLowerCase(Locale.ROOT),
          "/api/v1/events?fieldSelector=involvedObject.kind%3D" + kind);
    }
    for (var command : AUTHORITY_COMMANDS) {
      bundle.addText(
          fileOf(command),
          () -> {
            var output = pods.selvedge(authority(), command.split(" ", -1));
            return (output.out() + output.err()).getBytes(StandardCharsets.UTF_8);
          });
    }
    addPods(bundle, all.stream().filter(pod -> !pod.component().equals("edge")).toList());
    addPods(bundle, all.stream().filter(pod -> pod.component().equals("edge")).toList());
  }

  /** Finds the authority only once, because that takes seconds while no node is active. */
  private synchronized AgentPodClient.Pod authority() throws IOException {
    if (authority == null) {
      authority = pods.authorityOrStandby();
    }
    return authority;
  }

  private void addPods(FabricSupportBundle bundle, List<AgentPodClient.Pod> all) {
    all.forEach(pod ->
        bundle.addNode(pod.node().isEmpty() ? pod.name() : pod.node(), () -> nodeBundle(pod)));
    for (var pod : all) {
      bundle.addText("logs/%s.log".formatted(pod.name()), () -> log(pod, ""));
      if (pod.json().at("/status/containerStatuses/0/restartCount").asInt() > 0) {
        bundle.addText(
            "logs/%s.previous.log".formatted(pod.name()), () -> log(pod, "&previous=true"));
      }
    }
  }

  /**
   * Returns the zipped support bundle of one node. An edge's tunnel is tried first, because the API
   * server often cannot connect to its kubelet.
   */
  public byte[] nodeBundle(AgentPodClient.Pod pod) throws IOException {
    if (!pod.component().equals("edge")) {
      return collectIn(pod);
    }
    Exception tunnel;
    authorityCommands.acquireUninterruptibly();
    try {
      return collectIn(authority(), "--node=" + pod.node());
    } catch (IOException | CommandException failed) {
      tunnel = failed;
    } finally {
      authorityCommands.release();
    }
    try {
      return collectIn(pod);
    } catch (IOException | CommandException failed) {
      throw new IOException(
          "%s; through the API server: %s"
              .formatted(CommandFailure.firstLine(tunnel), CommandFailure.firstLine(failed)),
          failed);
    }
  }

  private byte[] collectIn(AgentPodClient.Pod pod, String... options) throws IOException {
    if (!pod.isRunning()) {
      throw new IOException("the pod %s is not running".formatted(pod.name()));
    }
    var zip = new BoundedBuffer();
    var err = new BoundedBuffer();
    var command =
        Stream.concat(Stream.of("selvedge", "support-bundle", "--to", "-"), Stream.of(options))
            .toList();
    if (pods.exec(pod, command, zip, err) != 0) {
      throw new IOException(err.bytes.toString(StandardCharsets.UTF_8).strip());
    }
    return zip.bytes.toByteArray();
  }

  /** Reads a log with a limit on this host, because a stolen edge may ignore limitBytes. */
  private byte[] log(AgentPodClient.Pod pod, String query) throws IOException {
    var http = client.fabric8().getHttpClient();
    var server = client.fabric8().getMasterUrl().toString().replaceFirst("/$", "");
    var request = http.newHttpRequestBuilder().uri(server + pod.path() + LOG_QUERY + query);
    var log = new BoundedBuffer();
    var channel = Channels.newChannel(log);
    try {
      var response =
          http.consumeBytes(
                  request.build(),
                  (chunks, body) -> {
                    for (var chunk : chunks) {
                      channel.write(chunk);
                    }
                    body.consume();
                  })
              .get();
      try {
        if (response.code() == HttpURLConnection.HTTP_FORBIDDEN) {
          throw new IOException("permission denied; use an account that may read logs");
        }
        if (response.isSuccessful()) {
          response.body().consume();
          response.body().done().get();
        } else if (response.code() != HttpURLConnection.HTTP_NOT_FOUND) {
          throw new IOException(
              "the API server cannot read the log (HTTP %d)".formatted(response.code()));
        }
      } finally {
        response.body().cancel();
      }
      return log.bytes.toByteArray();
    } catch (ExecutionException failed) {
      throw new IOException(KubeApiConnectionConfig.describe(failed), failed);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }

  private void addObjects(FabricSupportBundle bundle, String name, String path) {
    bundle.addText(
        "kubernetes/%s.json".formatted(name),
        () -> {
          var objects = client.list(path);
          objects.forEach(KubernetesRedactor::redact);
          return KubeApiClient.JSON.writerWithDefaultPrettyPrinter().writeValueAsBytes(objects);
        });
  }

  private static final class BoundedBuffer extends OutputStream {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] data, int offset, int length) throws IOException {
      if (bytes.size() + length > FabricSupportBundle.MAX_PART_BYTES) {
        throw new IOException("the node sent too much data");
      }
      bytes.write(data, offset, length);
    }
  }
}
