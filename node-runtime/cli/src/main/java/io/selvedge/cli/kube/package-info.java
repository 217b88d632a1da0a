// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** The code that runs on a workstation and reaches a fabric through the Kubernetes API. */
@NullMarked
package io.selvedge.cli.kube;

import org.jspecify.annotations.NullMarked;
