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
 * Extracts the claimed sender of each message from the byte stream of one Akka Artery connection.
 * The stream consists of a preamble followed by length-prefixed frames. Not thread-safe.
 */
final class ArterySenderParser {
  private static final int PREAMBLE_SIZE = 5;

  private enum ParseState {
    PREAMBLE,
    LENGTH,
    FRAME
  }

  private final int maxFrameSize;
  private ParseState part = ParseState.PREAMBLE;
  private ByteBuffer pending = ByteBuffer.allocate(PREAMBLE_SIZE);

  ArterySenderParser(int maxFrameSize) {
    this.maxFrameSize = maxFrameSize;
  }

  /**
   * Consumes the bytes and returns the sender hosts of the frames that they complete.
   *
   * @throws SSLException if the bytes are not a valid Artery stream
   */
  List<String> read(ByteBuffer bytes) throws SSLException {
    var hosts = new ArrayList<String>();
    while (bytes.hasRemaining()) {
      int taken = Math.min(bytes.remaining(), pending.remaining());
      pending.put(bytes.slice(bytes.position(), taken));
      bytes.position(bytes.position() + taken);
      if (!pending.hasRemaining()) {
        complete(pending.flip().order(ByteOrder.LITTLE_ENDIAN), hosts);
      }
    }
    return hosts;
  }

  private void complete(ByteBuffer buffer, List<String> hosts) throws SSLException {
    if (part == ParseState.FRAME) {
      addSender(buffer, hosts);
    }
    int next = part == ParseState.LENGTH ? buffer.getInt() : Integer.BYTES;
    if (next < 1 || next > maxFrameSize) {
      throw new SSLException("invalid Artery frame length: " + next + " bytes");
    }
    part = part == ParseState.LENGTH ? ParseState.FRAME : ParseState.LENGTH;
    pending = ByteBuffer.allocate(next);
  }

  /**
   * Adds the frame's sender host, if any, to {@code hosts}. Uses Artery's own header parser, so
   * that a crafted frame cannot show one sender to this check and another sender to Artery.
   */
  private static void addSender(ByteBuffer frame, List<String> hosts) throws SSLException {
    try {
      var header = HeaderBuilder.in(NoInboundCompressions$.MODULE$);
      new EnvelopeBuffer(frame).parseHeader(header);
      if (!header.isNoSender()) {
        hosts.add(
            Objects.requireNonNullElse(URI.create(header.senderActorRefPath()).getHost(), ""));
      }
    } catch (RuntimeException unreadable) {
      throw new SSLException("failed to parse the sender of an Artery frame", unreadable);
    }
  }
}
