// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Asks a Kubernetes cluster whose a token is: {@link io.selvedge.kube.token.TokenReviews}. Who may
 * join by one is decided elsewhere.
 */
@NullMarked
package io.selvedge.kube.token;

import org.jspecify.annotations.NullMarked;
