// Buffers that grow, and the arena that holds one result.
#pragma once

#include "system.h"

// The room of an arena's first block beside the result itself. Each further block has twice as much, up to the limit.
#define CELL__ARENA_FIRST_BYTES 256
#define CELL__ARENA_BLOCK_BYTES_MAX (1 << 20)

typedef struct cell__buffer {
    uint8_t *data;
    size_t length, capacity;
    // Memory was refused. Nothing is added any more, so one check at the end is enough.
    bool has_failed;
} cell__buffer;

static bool cell__reserve(cell__buffer *buffer, size_t bytes) {
    if (buffer->has_failed || bytes <= buffer->capacity - buffer->length) return !buffer->has_failed;
    size_t needed = buffer->length + bytes, doubled = 2 * buffer->capacity + 128;
    size_t capacity = needed > doubled ? needed : doubled;
    uint8_t *data = bytes < PTRDIFF_MAX / 2 && capacity < PTRDIFF_MAX ? realloc(buffer->data, capacity) : nullptr;
    buffer->has_failed = data == nullptr;
    if (data) {
        buffer->data = data;
        buffer->capacity = capacity;
    }
    return data != nullptr;
}

static void cell__append(cell__buffer *buffer, const void *bytes, size_t count) {
    if (count == 0 || !cell__reserve(buffer, count)) return;
    memcpy(buffer->data + buffer->length, bytes, count);
    buffer->length += count;
}

// Removes bytes from the front.
static void cell__consume(cell__buffer *buffer, size_t count) {
    buffer->length -= count;
    if (count > 0 && buffer->length > 0) memmove(buffer->data, buffer->data + count, buffer->length);
}

// The first block begins with the result. The other blocks hang behind it, the newest first.
typedef struct cell__arena {
    cell_block *first;
    uint8_t *room;
    size_t room_bytes, grown_bytes;
} cell__arena;

// Zeroed memory that lives as long as the arena. NULL if there is none.
static void *cell__allocate(cell__arena *arena, size_t count, size_t size) {
    if (size > 0 && count > PTRDIFF_MAX / 4 / size) return nullptr;
    size_t alignment = alignof(max_align_t), bytes = (count * size + alignment - 1) / alignment * alignment;
    if (bytes > arena->room_bytes || !arena->room) {
        size_t spare = arena->grown_bytes > 0 ? arena->grown_bytes : CELL__ARENA_FIRST_BYTES;
        cell_block *block = malloc(sizeof *block + bytes + spare);
        if (!block) return nullptr;
        block->next = arena->first ? arena->first->next : nullptr;
        *(arena->first ? &arena->first->next : &arena->first) = block;
        arena->room = (uint8_t *)(block + 1);
        arena->room_bytes = bytes + spare;
        arena->grown_bytes = spare < CELL__ARENA_BLOCK_BYTES_MAX ? 2 * spare : spare;
    }
    void *memory = memset(arena->room, 0, bytes);
    arena->room += bytes;
    arena->room_bytes -= bytes;
    return memory;
}

// A state of an arena to which it can go back.
typedef struct cell__mark {
    cell__arena arena;
    cell_block *newest;
} cell__mark;

static cell__mark cell__mark_of(const cell__arena *arena) {
    return (cell__mark){*arena, arena->first->next};
}

static void cell__go_back(cell__arena *arena, const cell__mark *mark) {
    while (arena->first->next != mark->newest) {
        cell_block *block = arena->first->next;
        arena->first->next = block->next;
        free(block);
    }
    *arena = mark->arena;
}

// A copy with a NUL behind it.
static char *cell__copy(cell__arena *arena, const void *bytes, size_t length) {
    char *copy = cell__allocate(arena, length + 1, 1);
    return copy && length > 0 ? memcpy(copy, bytes, length) : copy;
}

// The arena of a finished result, so that more can be added to it.
static cell__arena cell__arena_of(void *result) {
    return (cell__arena){.first = (cell_block *)result - 1};
}
