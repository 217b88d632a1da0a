// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Keys and certificates as immutable values: record keys, IKE keys, the certificate authority, and
 * TLS key stores. The package does not access clocks or files; time and randomness are passed as
 * arguments. {@link io.selvedge.pki.CertificateAuthority} issues the certificates.
 */
@NullMarked
package io.selvedge.pki;

import org.jspecify.annotations.NullMarked;
