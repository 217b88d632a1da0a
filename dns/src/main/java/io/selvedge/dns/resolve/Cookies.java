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
 * Server cookies (RFC 7873) in the form of RFC 9018. No two servers share them, so the hash is one
 * that the JDK has.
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

    /** The client's part of what has come, and a new one of ours. */
    byte[] bake(byte[] come, IpAddress client) {
        return bake(come, seconds(), client);
    }

    /** Whether it was given to this address, and not long ago. */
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

    /** Made when first needed: the resolvers of most pods send no cookies. */
    private Mac mac() {
        if (mac == null) {
            try {
                mac = Mac.getInstance(HASH);
                mac.init(
                        new SecretKeySpec(
                                Bytes.ofLongs(outside.random(), outside.random()).toArray(), HASH));
            } catch (GeneralSecurityException never) {
                throw new IllegalStateException("every JDK has " + HASH, never);
            }
        }
        return mac;
    }
}
