// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The commands that install, upgrade and uninstall Selvedge in a Kubernetes cluster from a
 * workstation. {@code HelmValueDetector}, {@code PreflightChecks}, {@code HelmRelease} and {@code
 * InstallProgress} make the decisions without I/O. The other classes read the cluster, run Helm and
 * write the keys.
 */
@NullMarked
package io.selvedge.cli.install;

import org.jspecify.annotations.NullMarked;
