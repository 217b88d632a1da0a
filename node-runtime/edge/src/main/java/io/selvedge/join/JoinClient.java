// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import io.selvedge.node.settings.ConnectorSettings;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.ProxySelector;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * An HTTPS client that sends join requests to the inviting cloud node. It tries the addresses in
 * the invitation in order.
 */
public final class JoinClient implements AutoCloseable {
  /**
   * The path for join requests. After storing the response, the node confirms the join at {@link
   * #JOINED}.
   */
  public static final String JOIN = "/v1/join";

  public static final String JOINED = "/v1/joined";

  /** The path for join requests whose secret is a Kubernetes service account token. */
  public static final String BY_TOKEN = "/v1/join-by-token";

  /** The path at which a cluster joins a cluster set. It confirms at {@link #CLUSTER_JOINED}. */
  public static final String CLUSTER_JOIN = "/v1/cluster/join";

  public static final String CLUSTER_JOINED = "/v1/cluster/joined";

  /**
   * The HTTP header with the fingerprint of the CA that the joining host expects. The server can
   * then detect a CA mismatch before it uses up the one-time invitation.
   */
  public static final String CA_HEADER = "Selvedge-Ca";

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(30);

  /**
   * The timeout for the response to a join request. It is longer than the authority needs to admit
   * the node.
   */
  private static final Duration RESPONSE_TIMEOUT = Duration.ofMinutes(2);

  /**
   * The time after which a broken connection suggests that the link was too slow for the server.
   */
  private static final Duration SLOW_REQUEST = Duration.ofSeconds(15);

  private static final int MAX_SLOW_ATTEMPTS = 6;
  private static final int OK = 200;
  private static final int PROXY_AUTHENTICATION_REQUIRED = 407;

  /** The HTTP status with which the server reports a temporary failure. */
  private static final int UNAVAILABLE = 503;

  private static volatile @Nullable String proxyAuthorization;

  private final NodeInvitation invitation;
  private final HttpClient client;

  JoinClient(NodeInvitation invitation) {
    this.invitation = invitation;
    this.client =
        HttpClient.newBuilder()
            .sslContext(PinnedKeyTrustManager.context(invitation.serverFingerprint()))
            .sslParameters(new SSLParameters(null, new String[] {"TLSv1.3"}))
            .connectTimeout(CONNECT_TIMEOUT)
            // Only this version sends ALPN, by which a connector's TCP port recognizes a join.
            .version(HttpClient.Version.HTTP_2)
            .build();
  }

  /** Makes all clients of this process use the HTTP proxy of the settings, if they have one. */
  public static void useProxy(ConnectorSettings settings) throws IOException {
    var proxy = settings.proxy();
    if (proxy == null) {
      return;
    }
    System.setProperty("jdk.http.auth.tunneling.disabledSchemes", "");
    ProxySelector.setDefault(ProxySelector.of(proxy));
    proxyAuthorization = settings.authorization();
  }

  /**
   * Sends a request and returns the response body.
   *
   * @throws JoinRejectedException if the server rejects the request
   */
  String post(String path, JoinRequest request) throws IOException {
    return post(
        path,
        request.text(),
        failures ->
            ("cannot reach a cloud node to enroll %s (%s): allow that port in the site's firewall,"
                 + " or set joinOnTCPPort to use port 443, and check that token joins are enabled"
                 + " or that 'selvedge invite' is still running on the cloud node")
                .formatted(invitation.node(), failures));
  }

  /**
   * Sends a request body and returns the response body.
   *
   * @param unreachable builds the error message from the failures of all addresses
   */
  String post(String path, String request, UnaryOperator<String> unreachable) throws IOException {
    var failures = new ArrayList<String>();
    for (var address : invitation.addresses()) {
      HttpResponse<String> response;
      try {
        response = sendWithRetries(address, path, request);
      } catch (InterruptedIOException stopped) {
        throw stopped;
      } catch (IOException unreached) {
        failures.add(address + ": " + reason(unreached));
        continue;
      }
      return body(response);
    }
    throw new ConnectException(unreachable.apply(String.join("; ", failures)));
  }

  private static String body(HttpResponse<String> response) throws IOException {
    return switch (response.statusCode()) {
      case OK -> response.body();
      case PROXY_AUTHENTICATION_REQUIRED ->
          throw new IOException("the proxy rejects the credentials; see 'selvedge join --help'");
      case UNAVAILABLE -> throw new IOException(response.body().strip());
      default -> throw new JoinRejectedException(response.body().strip());
    };
  }

  @Override
  public void close() {
    client.close();
  }

  /** Repeats a request that the server has cut off. A repeated request gets the same response. */
  private HttpResponse<String> sendWithRetries(String address, String path, String request)
      throws IOException {
    for (int attempt = 1; ; attempt++) {
      long start = System.nanoTime();
      try {
        return send(address, path, request);
      } catch (HttpTimeoutException | InterruptedIOException unanswered) {
        throw unanswered;
      } catch (IOException broken) {
        if (attempt == MAX_SLOW_ATTEMPTS || System.nanoTime() - start < SLOW_REQUEST.toNanos()) {
          throw broken;
        }
      }
    }
  }

  private HttpResponse<String> send(String address, String path, String request)
      throws IOException {
    var httpRequest =
        HttpRequest.newBuilder(URI.create("https://" + address + path))
            .timeout(RESPONSE_TIMEOUT)
            .header(CA_HEADER, invitation.ca().hex())
            .POST(BodyPublishers.ofString(request));
    Optional.ofNullable(proxyAuthorization)
        .ifPresent(each -> httpRequest.header("Proxy-Authorization", each));
    try {
      return client.send(
          httpRequest.build(),
          BodyHandlers.limiting(BodyHandlers.ofString(), JoinResponse.SIZE_MAX));
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the join was interrupted: run the command again to resume");
    }
  }

  /** Returns the message of the root cause, because the wrapping exceptions add no information. */
  private static String reason(Throwable thrown) {
    var innermost = thrown;
    while (innermost.getCause() != null) {
      innermost = innermost.getCause();
    }
    var message = innermost.getMessage();
    return message == null ? "no response" : message;
  }
}
