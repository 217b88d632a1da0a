// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.message;

/** What is asked for, in the class IN. */
public record Question(DomainName name, int type) {
    @Override
    public String toString() {
        return name + " " + DnsType.name(type);
    }
}
