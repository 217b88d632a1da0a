// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.client;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.selvedge.file.BoundedFile;
import io.selvedge.file.SecretFile;
import java.io.IOException;
import java.io.StringReader;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.util.Base64;
import java.util.Objects;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.openssl.PEMParser;
import org.jspecify.annotations.Nullable;

/**
 * How an API server is reached, and who asks it.
 *
 * @param kubeconfig null for the service account of the pod that this runs in
 */
public record ApiAccess(@Nullable Path kubeconfig) {
    private static final int CONNECT_MILLIS = 5_000;
    private static final int ANSWER_MILLIS = 30_000;
    private static final int TOO_MANY = 429;
    private static final String DISTRUSTED = "its certificate is not believed";

    /** Read anew each time: tokens and certificates are replaced while we run. */
    public Config config() throws IOException {
        if (kubeconfig != null && !Files.isReadable(kubeconfig)) {
            throw new IOException(kubeconfig + " is not there, or not readable");
        }
        var found =
                kubeconfig == null
                        ? Config.autoConfigure(null)
                        : Config.fromKubeconfig(kubeconfig.toFile());
        // Who fails says so at once: when to try again is decided here.
        return new ConfigBuilder(found)
                .withClientKeyAlgo(keyAlgorithm(found))
                .withConnectionTimeout(CONNECT_MILLIS)
                .withRequestTimeout(ANSWER_MILLIS)
                .withRequestRetryBackoffLimit(0)
                .withWatchReconnectLimit(0)
                .withOnlyHttpWatches(true)
                .build();
    }

    /** The client takes each key in PKCS #8 for one of RSA. */
    private static String keyAlgorithm(Config config) throws IOException {
        if (config.getClientKeyData() == null && config.getClientKeyFile() == null) {
            return config.getClientKeyAlgo();
        }
        var text =
                config.getClientKeyData() == null
                        ? BoundedFile.text(Path.of(config.getClientKeyFile()), SecretFile.KEY_MAX)
                        : new String(
                                Base64.getMimeDecoder().decode(config.getClientKeyData()),
                                StandardCharsets.UTF_8);
        try (var pem = new PEMParser(new StringReader(text))) {
            return pem.readObject() instanceof PrivateKeyInfo key
                            && key.getPrivateKeyAlgorithm()
                                    .getAlgorithm()
                                    .equals(X9ObjectIdentifiers.id_ecPublicKey)
                    ? "EC"
                    : config.getClientKeyAlgo();
        }
    }

    /** Whether what was sent is refused, and other objects may fare better. */
    public static boolean isAboutTheObject(KubernetesClientException failed) {
        return switch (failed.getCode()) {
            case HttpURLConnection.HTTP_UNAUTHORIZED, TOO_MANY -> false;
            default -> failed.getCode() >= 400 && failed.getCode() < 500;
        };
    }

    /** In the server's words where it has some, and with how to get a right that is missing. */
    public static String why(Exception failed, String rights) {
        if (failed instanceof KubernetesClientException refused
                && refused.getStatus() != null
                && refused.getStatus().getMessage() != null) {
            var said = refused.getStatus().getMessage();
            return refused.getCode() == HttpURLConnection.HTTP_FORBIDDEN
                    ? said + "; " + rights
                    : said;
        }
        return why(failed);
    }

    /** What kept a client from its answer, for people. */
    public static String why(Throwable failed) {
        var cause = failed.getCause();
        var said =
                cause != null
                        ? why(cause)
                        : Objects.requireNonNullElse(failed.getMessage(), failed.toString());
        return switch (failed) {
            case ConnectException _ -> "nobody takes the connection";
            case CertificateException _ when !said.startsWith(DISTRUSTED) ->
                    "%s (%s): see to the CA of the kubeconfig, and to both clocks"
                            .formatted(DISTRUSTED, said);
            default -> said;
        };
    }

    @Override
    public String toString() {
        return kubeconfig == null ? "this cluster" : kubeconfig.toString();
    }
}
