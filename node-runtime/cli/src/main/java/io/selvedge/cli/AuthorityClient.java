// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli;

import com.fasterxml.jackson.jr.ob.JSON;
import io.selvedge.cli.node.NodeSocketClient;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.FabricQueryClient;
import io.selvedge.membership.TlsContexts;
import io.selvedge.membership.TlsStores;
import io.selvedge.node.diagnostics.RequestUri;
import io.selvedge.node.settings.NodeSettings;
import io.selvedge.socket.LineProtocolClient;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * A client for the authority's API. Connects to the Unix socket of a local node or a lab node, or
 * to a remote cloud node over HTTPS.
 */
final class AuthorityClient implements FabricQueryClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @Mixin private final NodeSocketClient node;

  @Option(
      names = "--api",
      paramLabel = "URL",
      description = "URL of any cloud node's API, as https://address:port. Requires --enrollment.")
  private @Nullable URI api;

  @Option(
      names = "--enrollment",
      paramLabel = "DIR",
      description = "Enrollment directory that contains the client certificate for --api.")
  private @Nullable Path enrollmentDir;

  @Mixin private final LabSelectionOptions lab = Selvedge.extension().labSelector();

  AuthorityClient() {
    this(new NodeSocketClient());
  }

  AuthorityClient(NodeSocketClient node) {
    this.node = node;
  }

  /** Returns the client for the node on this host, or empty if another node is queried. */
  Optional<NodeSocketClient> localNode() {
    return api == null && !lab.isGiven() ? node.path().map(_ -> node) : Optional.empty();
  }

  @Override
  public Map<?, ?> get(RequestUri uri) throws IOException {
    if (api != null && enrollmentDir != null) {
      return overHttps(api, enrollmentDir, uri.toString());
    }
    if (api != null || enrollmentDir != null) {
      throw CommandException.usage(
          "--api and --enrollment must be used together; add the missing option");
    }
    boolean concernsOneNode = Set.of("/v1/service", "/v1/resolve").contains(uri.path());
    return NodeSocketClient.line(socket(concernsOneNode ? uri.text("from") : null), "GET " + uri);
  }

  /**
   * Returns the socket to query about the given node. A lab node is queried directly, so that it
   * can respond even while it is disconnected from the cloud.
   */
  private Path socket(@Nullable String nodeName) {
    var local = lab.isGiven() ? Optional.<Path>empty() : node.path();
    return local
        .or(() -> lab.socket(nodeName))
        .orElseThrow(() ->
            node.missingNodeError(
                "cannot find a node to query: %s does not exist; use --config FILE for a node on this host, --kubeconfig FILE for a cluster, or --api URL with --enrollment DIR%s"
                    .formatted(NodeSettings.DEFAULT_FILE, lab.usageHint())));
  }

  private static Map<?, ?> overHttps(URI api, Path enrollmentDir, String target)
      throws IOException {
    if (!"https".equals(api.getScheme())) {
      throw CommandException.usage(
          "invalid --api URL %s: the API supports only https".formatted(api));
    }
    var request = HttpRequest.newBuilder(api.resolve(target)).timeout(TIMEOUT).build();
    try (var client =
        HttpClient.newBuilder()
            .sslContext(TlsContexts.of(TlsStores.in(enrollmentDir)))
            .sslParameters(TlsContexts.tls13Only())
            .connectTimeout(TIMEOUT)
            .version(HttpClient.Version.HTTP_1_1)
            .build()) {
      var answer =
          client.send(
              request,
              BodyHandlers.limiting(
                  BodyHandlers.ofString(), LineProtocolClient.MAX_RESPONSE_BYTES));
      return FabricQueryClient.body(answer.statusCode(), JSON.std.mapFrom(answer.body()));
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", interrupted);
    }
  }
}
