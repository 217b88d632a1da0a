// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.message;

/** Constants and accessors for the 12-byte DNS header and other parts of the wire format. */
final class DnsHeader {
  static final int SIZE = 12;
  static final int RESPONSE = 0x8000;
  static final int OPCODE = 0x7800;
  static final int AUTHORITATIVE = 0x400;
  static final int TRUNCATED = 0x200;
  static final int RECURSION_DESIRED = 0x100;
  static final int RECURSION_AVAILABLE = 0x80;
  static final int CHECKING_DISABLED = 0x10;
  static final int RCODE = 0xf;

  static final int CLASS_IN = 1;
  static final int POINTER = 0xc0;

  /** The size in bytes of an OPT record without options. */
  static final int OPT_SIZE = 11;

  static final int DNSSEC_OK = 0x8000;
  static final int COOKIE = 10;

  private DnsHeader() {}

  static int get(byte[] bytes, int at) {
    return (bytes[at] & 0xff) << 8 | (bytes[at + 1] & 0xff);
  }

  /** Writes a 16-bit big-endian value and returns the offset after it. */
  static int put(byte[] bytes, int at, int number) {
    bytes[at] = (byte) (number >> 8);
    bytes[at + 1] = (byte) number;
    return at + 2;
  }
}
