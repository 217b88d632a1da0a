// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.file.SecretFile;
import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.plan.IpsecResource;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Both halves of an IKE key that this node holds.
 *
 * @param privateKey PKCS#8, DER or PEM
 */
public record OwnIkeKey(IkeKey publicKey, Bytes privateKey) {

    /** The private half from a file; that the halves belong together shows when it is loaded. */
    public static OwnIkeKey read(Path file, IkeKey publicKey) throws IOException {
        return new OwnIkeKey(publicKey, Bytes.of(SecretFile.read(file, SecretFile.KEY_MAX)));
    }

    IpsecResource.OwnKey resource() {
        return new IpsecResource.OwnKey(publicKey);
    }

    @Override
    public String toString() {
        return "OwnIkeKey[" + publicKey + "]";
    }
}
