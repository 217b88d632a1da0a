// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.node;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ExitCode;
import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.node.diagnostics.RequestUri;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.socket.LineProtocolClient;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * A client that queries the node agent on this host through its Unix domain socket. Also a picocli
 * mixin with the options that locate the socket.
 */
public final class NodeSocketClient implements FabricQueryClient {
  /** The error with which a node without the authority answers a query for the authority. */
  public static final String NO_AUTHORITY = "this node does not run the authority";

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String SOCKET_ENV = "SELVEDGE_SOCKET";

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "Configuration file of the local node to query (default: /etc/selvedge/node.conf).")
  private @Nullable Path config;

  @Option(
      names = "--socket",
      paramLabel = "FILE",
      defaultValue = "${env:" + SOCKET_ENV + "}",
      description =
          "Unix socket of the local node agent: the file node.sock in its"
              + " data directory. Can also be set with SELVEDGE_SOCKET.")
  private @Nullable Path socket;

  private final Path defaultConfig;
  private final boolean isInPod;

  public NodeSocketClient() {
    this(NodeSettings.DEFAULT_FILE, runsInPod());
  }

  /** Returns whether this process runs in the pod of a node agent. The chart sets the variable. */
  public static boolean runsInPod() {
    return System.getenv("SELVEDGE_COMPONENT") != null;
  }

  /**
   * Creates a client with a different default node.
   *
   * @param defaultConfig the configuration file to use if no option selects a node
   * @param isInPod whether this process runs in a pod that creates that file when it has enrolled
   */
  public NodeSocketClient(Path defaultConfig, boolean isInPod) {
    this.defaultConfig = defaultConfig;
    this.isInPod = isInPod;
  }

  @Override
  public Map<?, ?> get(RequestUri uri) throws IOException {
    return line(requirePath(), "GET " + uri);
  }

  /** Returns the node's socket like {@link #path}, but fails if no node is installed. */
  Path requirePath() {
    return path()
        .orElseThrow(() ->
            missingNodeError(
                "%s does not exist: specify the node's configuration file with --config"
                    .formatted(defaultConfig)));
  }

  /**
   * Returns the error for an empty {@link #path}. In a pod, the node is still to be enrolled, so
   * the error is one that {@code status --wait} retries.
   *
   * @param usage the message for a host on which the user must select a node
   */
  public CommandException missingNodeError(String usage) {
    return isInPod
        ? new CommandException(
            ExitCode.UNREACHABLE,
            "the Selvedge pod has not enrolled its node yet; if this persists, the pod's log shows"
                + " what it is waiting for")
        : CommandException.usage(usage);
  }

  /**
   * Returns the socket of the node that {@code --config} or {@code --socket} selects. Without these
   * options, returns the socket of the node installed on this host, or empty if no node is
   * installed.
   */
  public Optional<Path> path() {
    if (config == null && socket != null) {
      return Optional.of(socket);
    }
    return config == null && !Files.exists(defaultConfig)
        ? Optional.empty()
        : Optional.of(NodeSettings.socketOf(config == null ? defaultConfig : config));
  }

  /**
   * Sends a raw request line and returns the response body.
   *
   * @throws CommandException if the node is unreachable or responds with a status other than HTTP
   *     200
   */
  public static Map<?, ?> line(Path socket, String line) throws IOException {
    return body(socket, request(socket, line));
  }

  /** Returns the body of a response to a request line, or throws the failure that it reports. */
  public static Map<?, ?> body(Object source, byte[] response) throws IOException {
    var answer = JSON.std.mapFrom(response);
    if (answer.get("status") instanceof Integer status
        && answer.get("body") instanceof Map<?, ?> body) {
      return FabricQueryClient.body(status, body);
    }
    throw CommandException.refused("%s: %s".formatted(source, answer.get("error")));
  }

  /** Sends a request line and returns the unparsed response. */
  static byte[] request(Path socket, String line) throws IOException {
    try {
      return new LineProtocolClient(socket, TIMEOUT).request(line);
    } catch (ConnectException unreachable) {
      throw new CommandException(
          ExitCode.UNREACHABLE,
          "cannot connect to %s: check that the node agent is running and that you are root (%s)"
              .formatted(socket, unreachable.getMessage()),
          unreachable);
    }
  }
}
