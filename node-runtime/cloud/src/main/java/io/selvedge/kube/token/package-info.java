// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Authenticates Kubernetes service account tokens with the TokenReview API; see {@link
 * io.selvedge.kube.token.TokenReviews}. The decision whether a token allows a node to join is made
 * elsewhere.
 */
@NullMarked
package io.selvedge.kube.token;

import org.jspecify.annotations.NullMarked;
