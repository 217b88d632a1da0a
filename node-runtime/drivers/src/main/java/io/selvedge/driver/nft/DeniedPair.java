// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.nft;

import io.selvedge.model.Cidr;

/**
 * Prefixes that may not talk to each other, and tried to: each as long as the pods of a node mostly
 * have one, whatever the pods are.
 */
public record DeniedPair(Cidr from, Cidr to) {
    /** Of each family; later ones are not told apart. */
    static final int COUNTED_MAX = 1024;

    private static final int V4_LENGTH = 24;
    private static final int V6_LENGTH = 64;

    /** The set in which the kernel counts those of a family. */
    static String set(boolean v6) {
        return v6 ? "strangers6" : "strangers4";
    }

    /** As an element names them: by their first addresses. */
    static DeniedPair of(PrefixTuple element) {
        return new DeniedPair(
                prefix(element.sides().getFirst()), prefix(element.sides().getLast()));
    }

    private static Cidr prefix(Cidr first) {
        return new Cidr(first.base(), first.isV6() ? V6_LENGTH : V4_LENGTH);
    }
}
