// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.kube;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.http.WebSocket;
import io.fabric8.kubernetes.client.http.WebSocketHandshakeException;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.kube.client.KubeApiClient;
import io.selvedge.kube.client.KubeApiConnectionConfig;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One command that runs in a pod through the WebSocket protocol of the Kubernetes exec API.
 *
 * <p>The API neither stops a command when its client disconnects nor, before Kubernetes 1.30,
 * signals the end of the input. A shell wrapper in the pod therefore passes a known number of bytes
 * to the command, and then reads heartbeats. It terminates the command when the connection closes
 * or the heartbeats stop, so that no process remains even if this process is killed.
 */
final class PodExecSession implements WebSocket.Listener {
  private static final String WRAPPER =
      """
      [ "$1" = 0 ] || type head >/dev/null 2>&1 || {
        echo "selvedge: this pod is too old to receive input; upgrade it first" >&2; exit 1; }
      exec 3<&0
      exec "${@:2}" < <(
        exec 2>/dev/null
        head -c "$1" <&3
        exec >/dev/null
        while read -r -t 120 <&3; do :; done
        read -r _ _ _ parent _ </proc/$BASHPID/stat
        [ "$parent" != $$ ] || kill $$
      ) 3<&-
      """;

  private static final int STDOUT = 1;
  private static final int STDERR = 2;
  private static final int STATUS = 3;
  private static final int CHUNK_BYTES = 32 * 1024;
  private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(15);
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(20);

  private final AgentPodClient.Pod pod;
  private final OutputStream out;
  private final OutputStream err;
  private final CompletableFuture<Integer> exitCode = new CompletableFuture<>();
  private volatile @Nullable IOException outputFailure;

  PodExecSession(AgentPodClient.Pod pod, OutputStream out, OutputStream err) {
    this.pod = pod;
    this.out = out;
    this.err = err;
  }

  int run(KubeApiClient client, List<String> command, InputStream in, long inputBytes)
      throws IOException {
    var query = new StringBuilder("container=node&stdin=true&stdout=true&stderr=true");
    Stream.concat(Stream.of("bash", "-c", WRAPPER, "exec", "" + inputBytes), command.stream())
        .map(word -> URLEncoder.encode(word, StandardCharsets.UTF_8).replace("+", "%20"))
        .forEach(word -> query.append("&command=").append(word));
    var server = client.fabric8().getMasterUrl().toString().replaceFirst("/$", "");
    var connecting =
        client
            .fabric8()
            .getHttpClient()
            .newWebSocketBuilder()
            .subprotocol("v4.channel.k8s.io")
            .connectTimeout(CONNECT_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
            .uri(URI.create(server + pod.path() + "/exec?" + query))
            .buildAsync(this);
    try {
      var socket = connecting.get();
      var sender = Thread.ofPlatform().daemon().start(() -> send(socket, in, inputBytes));
      try {
        return exitCode.get();
      } finally {
        sender.interrupt();
        socket.sendClose(1000, "");
      }
    } catch (ExecutionException failed) {
      if (outputFailure != null) {
        throw outputFailure;
      }
      throw describe(failed);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }

  private void send(WebSocket socket, InputStream in, long inputBytes) {
    try {
      for (long left = inputBytes; left > 0; left -= CHUNK_BYTES) {
        send(socket, in.readNBytes((int) Math.min(left, CHUNK_BYTES)));
      }
      while (!exitCode.isDone()) {
        Thread.sleep(HEARTBEAT_INTERVAL);
        send(socket, new byte[] {'\n'});
      }
    } catch (IOException failed) {
      exitCode.completeExceptionally(failed);
    } catch (InterruptedException _) {
      // The command has exited.
    }
  }

  /** Sends one message, and waits for it to leave, because the JDK's client has no queue. */
  private static void send(WebSocket socket, byte[] bytes) throws InterruptedException {
    socket.send(ByteBuffer.allocate(bytes.length + 1).put((byte) 0).put(bytes).flip());
    while (socket.queueSize() > 0) {
      Thread.sleep(1);
    }
  }

  @Override
  public void onMessage(WebSocket socket, ByteBuffer message) {
    int channel = message.hasRemaining() ? message.get() : 0;
    var bytes = new byte[message.remaining()];
    message.get(bytes);
    try {
      if (channel == STDOUT || channel == STDERR) {
        var stream = channel == STDOUT ? out : err;
        stream.write(bytes);
        stream.flush();
      } else if (channel == STATUS && bytes.length > 0) {
        finish(KubeApiClient.JSON.readTree(bytes));
      }
    } catch (IOException failed) {
      outputFailure = failed;
      exitCode.completeExceptionally(failed);
    }
    socket.request();
  }

  private void finish(JsonNode status) {
    if (status.path("status").asText().equals("Success")) {
      exitCode.complete(0);
    }
    for (var cause : status.at("/details/causes")) {
      if (cause.path("reason").asText().equals("ExitCode")) {
        exitCode.complete(cause.path("message").asInt(1));
      }
    }
    exitCode.completeExceptionally(new IOException(status.path("message").asText()));
  }

  @Override
  public void onClose(WebSocket socket, int code, String reason) {
    exitCode.completeExceptionally(
        new IOException("the connection closed before the command finished"));
  }

  @Override
  public void onError(WebSocket socket, Throwable failed) {
    exitCode.completeExceptionally(failed);
  }

  private CommandException describe(ExecutionException failed) {
    int status = 0;
    for (Throwable cause = failed; cause != null; cause = cause.getCause()) {
      if (cause instanceof WebSocketHandshakeException rejected) {
        status = rejected.getResponse().code();
      } else if (cause instanceof KubernetesClientException rejected && rejected.getCode() > 0) {
        status = rejected.getCode();
      }
    }
    var prefix = "cannot run a command in the pod %s on %s: ".formatted(pod.name(), pod.node());
    if (status == HttpURLConnection.HTTP_FORBIDDEN) {
      return new CommandException(
          ExitCode.REFUSED,
          prefix
              + "permission denied; your account needs the verbs get and create on"
              + " pods/exec in the namespace selvedge",
          failed);
    }
    return new CommandException(
        ExitCode.UNREACHABLE,
        prefix
            + (status >= HttpURLConnection.HTTP_INTERNAL_ERROR
                ? "the API server cannot reach the container (HTTP %d); run 'selvedge doctor' for the cause, or run the command on the node's host"
                    .formatted(status)
                : KubeApiConnectionConfig.describe(failed)
                    + "; check the pod with 'kubectl -n selvedge get pods -o wide'"),
        failed);
  }
}
