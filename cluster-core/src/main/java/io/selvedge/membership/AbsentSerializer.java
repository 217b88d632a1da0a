// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.ExtendedActorSystem;
import akka.serialization.SerializerWithStringManifest;
import com.typesafe.config.ConfigUtil;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Stands where {@link EdgeSerializerConfig} took a serializer away. Nothing is bound to it. What
 * other nodes send to every member, whether it listens or not, it reads as {@link #UNHEARD}, and
 * nobody gets that.
 */
public final class AbsentSerializer extends SerializerWithStringManifest {
    /** Where the numbers stand of those that are absent, by name. */
    static final String IDENTIFIERS = "selvedge.absent-serializers";

    static final String UNHEARD = "for cloud nodes alone";

    /** Akka wants each to have a number of its own, below 40 being Akka's. */
    private static final AtomicInteger NUMBERS = new AtomicInteger(-2_000_000);

    private final int identifier;

    /** Called by Akka, with the serializer's name. */
    public AbsentSerializer(ExtendedActorSystem system, String name) {
        super();
        var config = system.settings().config();
        var path = IDENTIFIERS + "." + ConfigUtil.quoteString(name);
        identifier = config.hasPath(path) ? config.getInt(path) : NUMBERS.getAndDecrement();
    }

    @Override
    public int identifier() {
        return identifier;
    }

    @Override
    public String manifest(Object message) {
        return "";
    }

    @Override
    public byte[] toBinary(Object message) {
        throw new UnsupportedOperationException(message.getClass() + " is for cloud nodes alone");
    }

    @Override
    public Object fromBinary(byte[] bytes, String manifest) {
        return UNHEARD;
    }
}
