// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.xbill.DNS.DClass;
import org.xbill.DNS.EDNSOption;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Master;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** Builds and parses DNS messages with dnsjava, an independent implementation. */
public final class DnsJava {
  private DnsJava() {}

  public static Message query(String name, int type) {
    return Message.newQuery(org.xbill.DNS.Record.newRecord(name(name), type, DClass.IN));
  }

  public static Message edns(Message query, int size, EDNSOption... options) {
    query.addRecord(new OPTRecord(size, 0, 0, 0, options), Section.ADDITIONAL);
    return query;
  }

  /**
   * Returns a response with the given records in zone file syntax. An SOA record goes in the
   * authority section, and all others go in the answer section.
   */
  public static Message response(Message query, int rcode, String... records) {
    var response = new Message(query.getHeader().getID());
    response.getHeader().setFlag(Flags.QR);
    response.getHeader().setFlag(Flags.RA);
    response.getHeader().setRcode(rcode);
    response.addRecord(query.getQuestion(), Section.QUESTION);
    if (query.getOPT() != null) {
      edns(response, 1_232);
    }
    try (var zone =
        new Master(
            new ByteArrayInputStream(
                String.join("\n", records).getBytes(StandardCharsets.UTF_8)))) {
      for (var record = zone.nextRecord(); record != null; record = zone.nextRecord()) {
        response.addRecord(
            record, record.getType() == Type.SOA ? Section.AUTHORITY : Section.ANSWER);
      }
    } catch (IOException wrong) {
      throw new UncheckedIOException(wrong);
    }
    return response;
  }

  public static Message read(byte[] bytes) {
    try {
      return new Message(bytes);
    } catch (IOException malformed) {
      throw new UncheckedIOException(malformed);
    }
  }

  /** Summarizes a response as its rcode, followed by the TTL and data of each answer. */
  public static String summary(Message response) {
    return Stream.concat(
            Stream.of(org.xbill.DNS.Rcode.string(response.getRcode())),
            response.getSection(Section.ANSWER).stream()
                .map(each -> each.getTTL() + " " + each.rdataToString()))
        .collect(Collectors.joining(", "));
  }

  private static Name name(String text) {
    return Name.fromConstantString(text.endsWith(".") ? text : text + ".");
  }
}
