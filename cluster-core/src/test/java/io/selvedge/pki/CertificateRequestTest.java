// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.pki;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.model.Bytes;
import java.security.SecureRandom;
import org.bouncycastle.operator.jcajce.JcaContentVerifierProviderBuilder;
import org.bouncycastle.pkcs.PKCS10CertificationRequest;
import org.junit.jupiter.api.Test;

class CertificateRequestTest {
  private final IkeKeys keys = IkeKeys.generate(new SecureRandom());
  private final Bytes request = CertificateRequest.make("beijing", "edge1", keys);

  @Test
  void roundTripsClusterNodeAndKey() {
    assertThat(CertificateRequest.read(request))
        .isEqualTo(new CertificateRequest("beijing", "edge1", keys.ikeKey()));
  }

  @Test
  void isValidPkcs10ForBouncyCastle() throws Exception {
    var verifier = new JcaContentVerifierProviderBuilder().build(keys.publicKey());
    var read = new PKCS10CertificationRequest(request.toArray());
    assertThat(read.isSignatureValid(verifier)).isTrue();
    assertThat(read.getSubject()).hasToString("O=beijing,CN=edge1");
  }

  @Test
  void rejectsAnyModifiedByte() {
    for (int i = 0; i < request.size(); i++) {
      byte[] changed = request.toArray();
      changed[i] ^= 1;
      assertThatThrownBy(() -> CertificateRequest.read(Bytes.of(changed)))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }
}
