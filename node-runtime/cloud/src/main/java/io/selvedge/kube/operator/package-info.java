// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** The operator: gathers what its model has to know, on the cloud node that reads the intent. */
@NullMarked
package io.selvedge.kube.operator;

import org.jspecify.annotations.NullMarked;
