// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.client;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.selvedge.file.BoundedFileReader;
import io.selvedge.file.SecretFile;
import io.selvedge.model.TextFormatting;
import java.io.IOException;
import java.io.StringReader;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.http.HttpConnectTimeoutException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.util.Base64;
import java.util.Objects;
import java.util.stream.Stream;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.openssl.PEMParser;
import org.jspecify.annotations.Nullable;

/**
 * The location of a Kubernetes API server and the credentials for accessing it.
 *
 * @param kubeconfig the kubeconfig file; null to use the service account of the pod in which this
 *     process runs
 */
public record KubeApiConnectionConfig(@Nullable Path kubeconfig) {
  /** The fix for a missing permission of the authority. */
  public static final String RBAC_FIX =
      "run 'selvedge upgrade', or apply the directory rbac of the Helm chart";

  private static final int CONNECT_TIMEOUT_MILLIS = 5_000;
  private static final int REQUEST_TIMEOUT_MILLIS = 30_000;
  private static final int TOO_MANY_REQUESTS = 429;
  private static final String UNTRUSTED_CERTIFICATE = "the server certificate is not trusted";

  /**
   * Loads the client configuration. The files are read on every call, because tokens and
   * certificates are rotated at run time.
   */
  public Config config() throws IOException {
    if (kubeconfig != null && !Files.isReadable(kubeconfig)) {
      throw new IOException("kubeconfig " + kubeconfig + " does not exist or is not readable");
    }
    var found =
        kubeconfig == null
            ? Config.autoConfigure(null)
            : Config.fromKubeconfig(kubeconfig.toFile());
    return withLimits(found);
  }

  /** Returns a copy of a client configuration with Selvedge's timeouts and without retries. */
  public static Config withLimits(Config found) throws IOException {
    // Disable the client's own retries, because the callers implement their own backoff.
    return new ConfigBuilder(found)
        .withClientKeyAlgo(keyAlgorithm(found))
        .withConnectionTimeout(CONNECT_TIMEOUT_MILLIS)
        .withRequestTimeout(REQUEST_TIMEOUT_MILLIS)
        .withRequestRetryBackoffLimit(0)
        .withWatchReconnectLimit(0)
        .withOnlyHttpWatches(true)
        .build();
  }

  /**
   * Detects the algorithm of the client key, because the Kubernetes client assumes that every PKCS
   * #8 key is an RSA key.
   */
  private static String keyAlgorithm(Config config) throws IOException {
    if (config.getClientKeyData() == null && config.getClientKeyFile() == null) {
      return config.getClientKeyAlgo();
    }
    var text =
        config.getClientKeyData() == null
            ? BoundedFileReader.text(Path.of(config.getClientKeyFile()), SecretFile.MAX_KEY_BYTES)
            : new String(
                Base64.getMimeDecoder().decode(config.getClientKeyData()), StandardCharsets.UTF_8);
    try (var pem = new PEMParser(new StringReader(text))) {
      return pem.readObject() instanceof PrivateKeyInfo key
              && key.getPrivateKeyAlgorithm()
                  .getAlgorithm()
                  .equals(X9ObjectIdentifiers.id_ecPublicKey)
          ? "EC"
          : config.getClientKeyAlgo();
    }
  }

  /**
   * Returns whether the API server rejected only this particular request, so that requests for
   * other objects may still succeed.
   */
  public static boolean isObjectError(KubernetesClientException failed) {
    return switch (failed.getCode()) {
      case HttpURLConnection.HTTP_UNAUTHORIZED, TOO_MANY_REQUESTS -> false;
      default -> failed.getCode() >= 400 && failed.getCode() < 500;
    };
  }

  /**
   * Describes a failure for users, with the API server's own message if there is one.
   *
   * @param permissionHint instructions for obtaining the missing permission, which are appended if
   *     the request was forbidden
   */
  public static String describe(Throwable failed, String permissionHint) {
    if (failed instanceof KubernetesClientException rejected
        && rejected.getStatus() != null
        && rejected.getStatus().getMessage() != null) {
      var message = rejected.getStatus().getMessage();
      return rejected.getCode() == HttpURLConnection.HTTP_FORBIDDEN
          ? message + "; " + permissionHint
          : message;
    }
    return describe(failed);
  }

  /** Describes the root cause of a failed request for users. */
  public static String describe(Throwable failed) {
    var cause = failed.getCause();
    var message = cause != null ? describe(cause) : TextFormatting.message(failed);
    return switch (failed) {
      case ConnectException _ -> "failed to connect";
      case HttpConnectTimeoutException _ -> "failed to connect: timed out";
      case CertificateException _
          when Stream.iterate(cause, Objects::nonNull, Throwable::getCause)
              .noneMatch(CertificateException.class::isInstance) ->
          "%s (%s): %s"
              .formatted(
                  UNTRUSTED_CERTIFICATE,
                  message,
                  message.startsWith("No subject alternative")
                      ? "use a server address that the certificate contains, because"
                          + " tls-server-name is not supported"
                      : "check the CA in the kubeconfig and the clocks of both hosts");
      default -> message;
    };
  }

  @Override
  public String toString() {
    return kubeconfig == null ? "this cluster" : kubeconfig.toString();
  }
}
