// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.join;

import io.selvedge.model.Bytes;
import io.selvedge.pki.IkeKeys;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * A TLS trust manager that trusts only the server whose public key is pinned in an invitation. It
 * ignores the server's address and the certificate's validity period, because the host's clock may
 * never have been set.
 */
final class PinnedKeyTrustManager extends X509ExtendedTrustManager {
  private final Bytes key;

  /**
   * Creates a trust manager for one server key.
   *
   * @param key the key's fingerprint, as computed by {@link NodeInvitation#fingerprint}
   */
  private PinnedKeyTrustManager(Bytes key) {
    this.key = key;
  }

  static SSLContext context(Bytes key) {
    try {
      var context = SSLContext.getInstance("TLSv1.3");
      context.init(null, new TrustManager[] {new PinnedKeyTrustManager(key)}, null);
      return context;
    } catch (GeneralSecurityException missing) {
      throw new IllegalStateException("this JDK does not support TLS 1.3", missing);
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    if (chain.length == 0
        || !NodeInvitation.fingerprint(IkeKeys.ikeKey(chain[0].getPublicKey())).equals(key)) {
      throw new CertificateException(
          "the server's public key does not match the key in the invitation");
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    checkServerTrusted(chain, authType);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkServerTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    throw new CertificateException(
        "internal error: the TLS trust manager of the join client does not accept client"
            + " certificates");
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    checkClientTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(chain, authType);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
