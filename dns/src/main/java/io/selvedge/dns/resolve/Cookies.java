// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Issues and verifies DNS server cookies (RFC 7873) in the format of RFC 9018. Cookies are never shared between servers, so they use HMAC-SHA256 from the JDK instead of SipHash.
 */
final class Cookies {
    private static final int CLIENT = 8;
    private static final int STAMPED = CLIENT + 8;
    private static final int WHOLE = STAMPED + 8;
    private static final int VERSION = 1 << 24;
    private static final int LIFE_SECONDS = 3_600;
    private static final String HASH = "HmacSHA256";

    private final ResolverIo outside;
    private @Nullable Mac mac;

    Cookies(ResolverIo outside) {
        this.outside = outside;
    }

    /**
     * Returns the client cookie from the received option, followed by a new server cookie.
     */
    byte[] bake(byte[] come, IpAddress client) {
        return bake(come, seconds(), client);
    }

    /**
     * Returns whether the cookie was issued to this client address within the last hour.
     */
    boolean proves(byte @Nullable [] come, IpAddress client) {
        if (come == null || come.length != WHOLE) {
            return false;
        }
        int stamp = ByteBuffer.wrap(come).getInt(STAMPED - Integer.BYTES);
        return seconds() - stamp <= LIFE_SECONDS
                && MessageDigest.isEqual(come, bake(come, stamp, client));
    }

    private byte[] bake(byte[] come, int stamp, IpAddress client) {
        var cookie = ByteBuffer.allocate(WHOLE).put(come, 0, CLIENT).putInt(VERSION).putInt(stamp);
        var keyed = mac();
        keyed.update(cookie.array(), 0, STAMPED);
        return cookie.put(keyed.doFinal(client.bytes().toArray()), 0, WHOLE - STAMPED).array();
    }

    private int seconds() {
        return (int) (outside.millis() / 1_000);
    }

    /**
     * Returns the HMAC, which is created lazily because the resolvers of most pods send no cookies.
     */
    private Mac mac() {
        if (mac == null) {
            try {
                mac = Mac.getInstance(HASH);
                mac.init(
                        new SecretKeySpec(
                                Bytes.ofLongs(outside.random(), outside.random()).toArray(), HASH));
            } catch (GeneralSecurityException never) {
                throw new IllegalStateException(HASH + " is not available in this JVM", never);
            }
        }
        return mac;
    }
}
