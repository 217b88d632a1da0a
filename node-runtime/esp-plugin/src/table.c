// SPDX-License-Identifier: GPL-2.0-or-later
// Copyright the Selvedge authors

#include "table.h"

#include <stdlib.h>

static bool allocate(struct table *table, size_t size) {
    *table = (struct table){.buckets = calloc(size, sizeof *table->buckets), .size = size};
    return table->buckets != NULL;
}

bool table_init(struct table *table) {
    return allocate(table, 16);
}

void table_clear(struct table *table) {
    free(table->buckets);
    *table = (struct table){0};
}

static void link_entry(struct table *table, struct table_entry *entry) {
    struct table_entry **bucket = &table->buckets[entry->hash & (table->size - 1)];
    entry->next = *bucket;
    *bucket = entry;
    table->count++;
}

void table_insert(struct table *table, struct table_entry *entry, uint64_t hash) {
    struct table larger;
    if (2 * table->count >= table->size && allocate(&larger, 2 * table->size)) {
        for (size_t i = 0; i < table->size; i++) {
            for (struct table_entry *each = table->buckets[i], *next; each; each = next) {
                next = each->next;
                link_entry(&larger, each);
            }
        }
        free(table->buckets);
        *table = larger;
    }
    entry->hash = hash;
    link_entry(table, entry);
}

void table_remove(struct table *table, struct table_entry *entry) {
    struct table_entry **link = &table->buckets[entry->hash & (table->size - 1)];
    while (*link != entry) {
        link = &(*link)->next;
    }
    *link = entry->next;
    table->count--;
}
