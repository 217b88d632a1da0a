// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.remote.artery.EnvelopeBuffer;
import akka.remote.artery.HeaderBuilder;
import akka.remote.artery.compress.NoInboundCompressions$;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLException;

/**
 * Reads whom the messages of one connection of Artery name as their senders. That is a preamble,
 * and then frames, each after its length. Owned by one thread at a time.
 */
final class ArterySenderParser {
    private static final int PREAMBLE_SIZE = 5;

    private enum Part {
        PREAMBLE,
        LENGTH,
        FRAME
    }

    private final int frameMax;
    private Part part = Part.PREAMBLE;
    private ByteBuffer begun = ByteBuffer.allocate(PREAMBLE_SIZE);

    ArterySenderParser(int frameMax) {
        this.frameMax = frameMax;
    }

    /**
     * The hosts that are named by the frames which these bytes complete.
     *
     * @throws SSLException for what no Artery sends
     */
    List<String> read(ByteBuffer bytes) throws SSLException {
        var hosts = new ArrayList<String>();
        while (bytes.hasRemaining()) {
            int taken = Math.min(bytes.remaining(), begun.remaining());
            begun.put(bytes.slice(bytes.position(), taken));
            bytes.position(bytes.position() + taken);
            if (!begun.hasRemaining()) {
                complete(begun.flip().order(ByteOrder.LITTLE_ENDIAN), hosts);
            }
        }
        return hosts;
    }

    private void complete(ByteBuffer whole, List<String> hosts) throws SSLException {
        if (part == Part.FRAME) {
            sender(whole, hosts);
        }
        int next = part == Part.LENGTH ? whole.getInt() : Integer.BYTES;
        if (next < 1 || next > frameMax) {
            throw new SSLException("no frame has " + next + " bytes");
        }
        part = part == Part.LENGTH ? Part.FRAME : Part.LENGTH;
        begun = ByteBuffer.allocate(next);
    }

    /** By the parsers that Artery itself will use. */
    private static void sender(ByteBuffer frame, List<String> hosts) throws SSLException {
        try {
            var header = HeaderBuilder.in(NoInboundCompressions$.MODULE$);
            new EnvelopeBuffer(frame).parseHeader(header);
            if (!header.isNoSender()) {
                hosts.add(
                        Objects.requireNonNullElse(
                                URI.create(header.senderActorRefPath()).getHost(), ""));
            }
        } catch (RuntimeException unreadable) {
            throw new SSLException("a frame's sender cannot be read", unreadable);
        }
    }
}
