// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

// A hash table whose entries are embedded in the caller's objects. The caller compares the keys.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct table_entry {
    struct table_entry *next;
    uint64_t hash;
};

struct table {
    struct table_entry **buckets;
    size_t size; // the number of buckets, a power of two
    size_t count;
};

// Returns false if memory is exhausted.
bool table_init(struct table *table);
void table_clear(struct table *table);

// Cannot fail: a table that cannot grow only becomes slower.
void table_insert(struct table *table, struct table_entry *entry, uint64_t hash);

// The entry must be in the table.
void table_remove(struct table *table, struct table_entry *entry);

// Returns the start of a chain that contains all entries with this hash, and possibly others.
static inline struct table_entry *table_chain(const struct table *table, uint64_t hash) {
    return table->buckets[hash & (table->size - 1)];
}

// Adds a value to a hash. Start with a secret seed, because peers choose parts of the keys.
static inline uint64_t table_hash(uint64_t hash, uint64_t value) {
    const uint64_t golden_ratio = 0x9e3779b97f4a7c15;
    hash = (hash ^ value) * golden_ratio;
    hash = (hash ^ hash >> 32) * golden_ratio;
    return hash ^ hash >> 32;
}
