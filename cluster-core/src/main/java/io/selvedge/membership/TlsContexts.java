// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import io.selvedge.file.BoundedFile;
import io.selvedge.file.SecretFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.Set;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;

/** TLS with a node's own certificate, trusting nobody but its fabric's CA. */
public final class TlsContexts {
    private TlsContexts() {}

    /** A context offers older versions too, whatever its name; with these, nobody does. */
    public static SSLParameters newestAlone() {
        return new SSLParameters(null, new String[] {"TLSv1.3"});
    }

    public static SSLContext of(TlsStores stores) throws IOException {
        var password = stores.password().toCharArray();
        try {
            var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keys.init(read(stores.keyStore(), password), password);
            var context = SSLContext.getInstance("TLSv1.3");
            var trust = new NoExpiryTrustManager(read(stores.trustStore(), password));
            context.init(keys.getKeyManagers(), new TrustManager[] {trust}, null);
            return context;
        } catch (GeneralSecurityException unusable) {
            throw new IOException(stores + " cannot be used: " + unusable.getMessage(), unusable);
        }
    }

    /** The CAs that a node believes. */
    public static Set<X509Certificate> trusted(TlsStores stores) throws IOException {
        try {
            return Set.of(
                    new NoExpiryTrustManager(
                                    read(stores.trustStore(), stores.password().toCharArray()))
                            .getAcceptedIssuers());
        } catch (GeneralSecurityException unusable) {
            throw new IOException(stores + " cannot be used: " + unusable.getMessage(), unusable);
        }
    }

    /** The end that is dialled, and wants a certificate of the other. */
    public static SSLEngine server(SSLContext context) {
        var engine = context.createSSLEngine();
        engine.setUseClientMode(false);
        var mutual = newestAlone();
        mutual.setNeedClientAuth(true);
        engine.setSSLParameters(mutual);
        return engine;
    }

    /** The end that dials, and wants that address in the other's certificate. */
    public static SSLEngine client(SSLContext context, String host, int port) {
        var engine = context.createSSLEngine(host, port);
        engine.setUseClientMode(true);
        var parameters = newestAlone();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        engine.setSSLParameters(parameters);
        return engine;
    }

    private static KeyStore read(Path file, char[] password)
            throws IOException, GeneralSecurityException {
        var store = KeyStore.getInstance("PKCS12");
        store.load(new ByteArrayInputStream(BoundedFile.read(file, SecretFile.KEY_MAX)), password);
        return store;
    }
}
