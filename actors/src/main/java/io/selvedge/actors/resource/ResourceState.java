// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.resource;

import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.publication.PublishedRecordVersions;
import io.selvedge.model.Payload;

/**
 * The immutable state of a Community or service entity. Class and field names are stored in
 * snapshots.
 */
public sealed interface ResourceState {
  IntentVersion intentVersion();

  PublishedRecordVersions published();

  ResourceState with(PublishedRecordVersions published);

  /**
   * The state of a resource that has never been declared, although records of it may have been
   * recovered.
   */
  record Unknown(PublishedRecordVersions published) implements ResourceState {
    @Override
    public IntentVersion intentVersion() {
      return IntentVersion.NONE;
    }

    @Override
    public ResourceState with(PublishedRecordVersions next) {
      return new Unknown(next);
    }
  }

  /** The state of a resource that is currently declared. */
  record Active(IntentVersion intentVersion, Payload payload, PublishedRecordVersions published)
      implements ResourceState {
    @Override
    public ResourceState with(PublishedRecordVersions next) {
      return new Active(intentVersion, payload, next);
    }
  }

  /** The state of a resource that has been removed from the fabric. */
  record Removed(IntentVersion intentVersion, PublishedRecordVersions published)
      implements ResourceState {
    @Override
    public ResourceState with(PublishedRecordVersions next) {
      return new Removed(intentVersion, next);
    }
  }
}
