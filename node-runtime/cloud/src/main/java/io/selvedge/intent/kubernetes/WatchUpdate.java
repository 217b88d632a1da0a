// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import java.util.List;

/** What an API server says of the objects of one kind. */
sealed interface WatchUpdate {
    /** These are all, as of this version. */
    record Complete(long version, List<CachedObject> objects) implements WatchUpdate {
        public Complete {
            objects = List.copyOf(objects);
        }
    }

    /** We have no right to hear of them. */
    record Denied() implements WatchUpdate {}

    /** One is new, or other than it was. */
    record Changed(CachedObject object) implements WatchUpdate {}

    record Deleted(String name, long version) implements WatchUpdate {}

    /** There is no other news up to this version. */
    record AsOf(long version) implements WatchUpdate {}
}
