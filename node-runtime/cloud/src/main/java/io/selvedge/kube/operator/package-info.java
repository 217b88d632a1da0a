// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The Kubernetes operator. It runs on the cloud node that reads the intent, and collects the inputs
 * from which the desired Kubernetes objects are computed.
 */
@NullMarked
package io.selvedge.kube.operator;

import org.jspecify.annotations.NullMarked;
