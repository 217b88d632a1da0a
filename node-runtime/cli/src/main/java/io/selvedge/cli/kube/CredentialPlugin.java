// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.cli.kube;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Cluster;
import io.fabric8.kubernetes.api.model.ExecConfig;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.OAuthTokenProvider;
import io.selvedge.cli.support.CommandException;
import io.selvedge.cli.support.ConfirmationPrompt;
import io.selvedge.kube.client.KubeApiClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Objects;

/**
 * Runs the exec credential plugin of a kubeconfig user, and runs it again when its token expires.
 *
 * <p>The fabric8 client can run plugins too, but it mixes their messages into the credentials, sets
 * no {@code KUBERNETES_EXEC_INFO}, and continues anonymously if a plugin fails.
 */
final class CredentialPlugin implements OAuthTokenProvider {
  private static final Duration EXPIRY_MARGIN = Duration.ofSeconds(10);

  private final ExecConfig exec;
  private final Path kubeconfig;
  private final Cluster cluster;
  private String token = "";
  private Instant expiry = Instant.MIN;

  CredentialPlugin(ExecConfig exec, Path kubeconfig, Cluster cluster) {
    this.exec = exec;
    this.kubeconfig = kubeconfig;
    this.cluster = cluster;
  }

  /** Runs the plugin, and adds its token or client certificate to the configuration. */
  synchronized void authenticate(Config config) {
    var status = run();
    if (!token.isEmpty()) {
      config.setOauthTokenProvider(this);
    }
    if (status.has("clientKeyData")) {
      config.setClientCertData(base64(status.path("clientCertificateData")));
      config.setClientKeyData(base64(status.path("clientKeyData")));
    }
  }

  @Override
  public synchronized String getToken() {
    if (Instant.now().plus(EXPIRY_MARGIN).isAfter(expiry)) {
      var _ = run();
    }
    return token;
  }

  private JsonNode run() {
    var name = Objects.requireNonNullElse(exec.getCommand(), "");
    var command = new ArrayList<>(exec.getArgs());
    command.addFirst(
        name.contains("/") ? kubeconfig.toAbsolutePath().resolveSibling(name).toString() : name);
    boolean interactive =
        !"Never".equals(exec.getInteractiveMode()) && ConfirmationPrompt.hasTerminal();
    var builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT);
    if (interactive) {
      builder.redirectInput(ProcessBuilder.Redirect.INHERIT);
    }
    exec.getEnv().forEach(each -> builder.environment().put(each.getName(), each.getValue()));
    builder.environment().put("KUBERNETES_EXEC_INFO", request(interactive).toString());
    Process process;
    try {
      process = builder.start();
    } catch (IOException missing) {
      throw failure(
          "cannot be started",
          Objects.requireNonNullElse(exec.getInstallHint(), "install it on the PATH"));
    }
    try (var out = process.getInputStream()) {
      process.getOutputStream().close();
      var output = out.readAllBytes();
      int code = process.onExit().join().exitValue();
      if (code != 0) {
        throw failure("exited with " + code, "log in to the cluster again");
      }
      var status = KubeApiClient.JSON.readTree(output).path("status");
      if (!status.has("token") && !status.has("clientKeyData")) {
        throw failure("returned no credentials", "log in to the cluster again");
      }
      token = status.path("token").asText("");
      expiry =
          status.hasNonNull("expirationTimestamp")
              ? OffsetDateTime.parse(status.path("expirationTimestamp").asText()).toInstant()
              : Instant.MAX;
      return status;
    } catch (IOException invalid) {
      throw failure("did not print an ExecCredential", "check its arguments");
    }
  }

  private ObjectNode request(boolean interactive) {
    var request = KubeApiClient.JSON.createObjectNode();
    request.put("apiVersion", exec.getApiVersion()).put("kind", "ExecCredential");
    var spec = request.putObject("spec").put("interactive", interactive);
    if (Boolean.TRUE.equals(exec.getProvideClusterInfo())) {
      var info = spec.putObject("cluster").put("server", cluster.getServer());
      info.put("certificate-authority-data", cluster.getCertificateAuthorityData());
      cluster.getExtensions().stream()
          .filter(each -> each.getName().equals("client.authentication.k8s.io/exec"))
          .forEach(each -> info.set("config", KubeApiClient.JSON.valueToTree(each.getExtension())));
    }
    return request;
  }

  private CommandException failure(String problem, String fix) {
    return CommandException.refused(
        "the credential plugin '%s' of the kubeconfig %s %s; %s"
            .formatted(
                exec.getCommand(), kubeconfig, problem, fix.strip().replaceAll("\\s+", " ")));
  }

  private static String base64(JsonNode pem) {
    return Base64.getEncoder().encodeToString(pem.asText().getBytes(StandardCharsets.UTF_8));
  }
}
