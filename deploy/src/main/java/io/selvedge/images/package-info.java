// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * Builds OCI image archives and their SBOMs from the layer directories that {@code
 * deploy/images/build} prepares. The entry point is {@link io.selvedge.images.ImageBuild}. This
 * package does not depend on any other Selvedge package.
 */
@NullMarked
package io.selvedge.images;

import org.jspecify.annotations.NullMarked;
