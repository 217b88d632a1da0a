// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.message;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntUnaryOperator;

/**
 * The answer, authority and additional sections for one DNS question, pre-encoded in wire format. Names are compressed with pointers into the question, so they have the same letter case as the client's query. Immutable.
 */
public final class WireAnswer {
    /**
     * The maximum size in bytes of the header, question and records, which leaves room for EDNS in the largest DNS message.
     */
    private static final int SIZE_MAX = 0xffff - 64;

    /**
     * The TTL of stale answers in seconds, as recommended by RFC 8767, section 4.
     */
    private static final int STALE_TTL = 30;

    final byte[] body;

    /**
     * The offset of each record's TTL field in the body. The RDLENGTH field follows it.
     */
    final char[] ttls;

    final int records;
    final int answers;
    final int authorities;

    /**
     * The number of leading records that have equal length and are rotated between responses.
     */
    final int alike;

    /**
     * Whether answer records were omitted because they exceed the maximum message size.
     */
    final boolean partial;

    final boolean stale;
    private final Rcode rcode;

    private WireAnswer(WireAnswer like, byte[] body, boolean stale) {
        this.body = body;
        this.stale = stale;
        this.ttls = like.ttls;
        this.records = like.records;
        this.answers = like.answers;
        this.authorities = like.authorities;
        this.alike = like.alike;
        this.partial = like.partial;
        this.rcode = like.rcode;
    }

    /**
     * Encodes the sections for a question.
     * @param rotatable the number of leading answers that are equally preferred addresses of the queried name
     */
    public WireAnswer(DomainName asked, Sections sections, int alike) {
        var writer = new Compressor(asked);
        var all = sections.all();
        var places = new char[all.size()];
        int count = 0;
        int size = 0;
        for (var record : all) {
            int place = writer.write(record);
            if (writer.start + writer.out.size() > SIZE_MAX) {
                break;
            }
            places[count++] = (char) place;
            size = writer.out.size();
        }
        this.body = Arrays.copyOf(writer.out.toByteArray(), size);
        this.ttls = Arrays.copyOf(places, count);
        this.records = count;
        this.answers = Math.min(count, sections.answers().size());
        this.authorities = Math.min(count - answers, sections.authority().size());
        this.alike = Math.min(alike, answers);
        this.partial = answers < sections.answers().size();
        this.stale = false;
        this.rcode = sections.rcode();
    }

    public static WireAnswer empty(Rcode rcode) {
        return new WireAnswer(DomainName.ROOT, Sections.empty(rcode), 0);
    }

    public Rcode rcode() {
        return rcode;
    }

    /**
     * Returns the approximate memory usage in bytes.
     */
    public int weight() {
        return 80 + body.length + 2 * ttls.length;
    }

    /**
     * Returns this answer with all TTLs reduced by the given number of seconds.
     */
    public WireAnswer aged(int seconds) {
        return seconds == 0
                ? this
                : new WireAnswer(this, lasting(ttl -> Math.max(0, ttl - seconds)), false);
    }

    /**
     * Returns a copy marked as stale, to be served after expiry when no fresh answer is available.
     */
    public WireAnswer stale() {
        return new WireAnswer(this, lasting(_ -> STALE_TTL), true);
    }

    private byte[] lasting(IntUnaryOperator ttl) {
        var other = ByteBuffer.wrap(body.clone());
        for (char place : ttls) {
            other.putInt(place, ttl.applyAsInt(other.getInt(place)));
        }
        return other.array();
    }

    /**
     * Decodes the sections back into records.
     */
    public Sections sections(DomainName asked) {
        var name = asked.bytes();
        var message =
                ByteBuffer.allocate(DnsHeader.SIZE + name.length + 4 + body.length)
                        .putInt(
                                DnsHeader.RESPONSE
                                        | DnsHeader.RECURSION_AVAILABLE
                                        | rcode.number());
        message.putShort((short) 1)
                .putShort((short) answers)
                .putShort((short) authorities)
                .putShort((short) (records - answers - authorities));
        return new DnsReader(message.put(name).putInt(DnsHeader.CLASS_IN).put(body).array())
                .response()
                .sections();
    }

    /**
     * Returns the offset in the body after the given number of records.
     */
    int end(int count) {
        return count == records
                ? body.length
                : count == 0 ? 0 : ttls[count - 1] + 6 + DnsHeader.get(body, ttls[count - 1] + 4);
    }

    /**
     * Writes the records that follow a question, with name compression (RFC 1035, section 4.1.4).
     */
    private static final class Compressor {
        private static final int REACH = 0x4000;

        private final ByteArrayOutputStream out = new ByteArrayOutputStream();
        private final Map<List<String>, Integer> places = new HashMap<>();
        private final int start;

        Compressor(DomainName asked) {
            this.start = DnsHeader.SIZE + name(asked, DnsHeader.SIZE, false).length + 4;
        }

        /**
         * Writes a record and returns the offset of its TTL field.
         */
        int write(ResourceRecord record) {
            out.writeBytes(name(record.name(), start + out.size(), true));
            int ttl = out.size() + 4;
            var rdata = rdata(record, start + ttl + 6);
            out.writeBytes(
                    ByteBuffer.allocate(10)
                            .putShort((short) record.type())
                            .putShort((short) DnsHeader.CLASS_IN)
                            .putInt(record.ttl())
                            .putShort((short) rdata.length)
                            .array());
            out.writeBytes(rdata);
            return ttl;
        }

        private byte[] rdata(ResourceRecord record, int at) {
            var plain = record.rdata().toArray();
            var names = DnsType.names(record.type());
            if (names.count() == 0) {
                return plain;
            }
            var rdata = new ByteArrayOutputStream();
            int read = names.after();
            rdata.write(plain, 0, read);
            for (var name : DnsReader.namesOf(record)) {
                rdata.writeBytes(name(name, at + rdata.size(), names.compressed()));
                read += name.bytes().length;
            }
            rdata.write(plain, read, plain.length - read);
            return rdata.toByteArray();
        }

        private byte[] name(DomainName name, int at, boolean compressed) {
            var labels = name.labels();
            var bytes = name.bytes();
            for (int i = 0, size = 0; i < labels.size(); size += 1 + labels.get(i++).length()) {
                var rest = labels.subList(i, labels.size());
                var known =
                        at + size < REACH ? places.putIfAbsent(rest, at + size) : places.get(rest);
                if (known != null && compressed) {
                    var shorter = Arrays.copyOf(bytes, size + 2);
                    DnsHeader.put(shorter, size, DnsHeader.POINTER << 8 | known);
                    return shorter;
                }
            }
            return bytes;
        }
    }
}
