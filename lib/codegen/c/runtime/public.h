// The types that all clients of Cell share. Their layout stays as it is, so clients of any version fit together.
#pragma once

#if !defined(__cplusplus) && __STDC_VERSION__ <= 201710L
#error "this file is C23: compile it with -std=c23"
#endif

#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

// Macros, because a client of any version that is included later uses them too.
#define CELL_DEPRECATED(advice) [[deprecated(advice)]]
#define CELL_FUNCTION [[maybe_unused]] static inline

/** Text in UTF-8, which may contain NUL. In a result a NUL follows it, so `data` is a C string too. */
typedef struct cell_string {
    const char *data;
    size_t length;
} cell_string;

/** A `Uint8Array`. */
typedef struct cell_bytes {
    const uint8_t *data;
    size_t length;
} cell_bytes;

/** An integer from -2^63 to 2^64 - 1. */
typedef struct cell_bigint {
    bool is_negative;
    uint64_t magnitude;
} cell_bigint;

/** Milliseconds since 1970. */
typedef int64_t cell_date;

/** Stands where a type has only one value, such as null. What it holds does not matter. */
typedef char cell_unit;

typedef enum cell_kind {
    CELL_NULL,
    CELL_BOOLEAN,
    CELL_NUMBER,
    CELL_BIGINT,
    CELL_STRING,
    CELL_BYTES,
    CELL_DATE,
    CELL_ARRAY,
    CELL_MAP,
} cell_kind;

typedef struct cell_array {
    const struct cell_value *items;
    size_t count;
} cell_array;

/** An object if all its keys are strings, else a `Map`. */
typedef struct cell_map {
    const struct cell_entry *entries;
    size_t count;
} cell_map;

/** Anything that can cross the wire: the type `unknown`. `kind` says which member holds it. */
typedef struct cell_value {
    cell_kind kind;
    union {
        bool boolean;
        double number;
        cell_bigint bigint;
        cell_string string;
        cell_bytes bytes;
        cell_date date;
        cell_array array;
        cell_map map;
    };
} cell_value;

typedef struct cell_entry {
    cell_value key;
    cell_value value;
} cell_entry;

/** What a call returns. The codes mean what gRPC's do, and have their numbers. */
typedef enum cell_code {
    CELL_OK,
    CELL_CANCELLED,
    CELL_UNKNOWN,
    CELL_INVALID_ARGUMENT,
    CELL_DEADLINE_EXCEEDED,
    CELL_NOT_FOUND,
    CELL_ALREADY_EXISTS,
    CELL_PERMISSION_DENIED,
    CELL_RESOURCE_EXHAUSTED,
    CELL_FAILED_PRECONDITION,
    CELL_ABORTED,
    CELL_OUT_OF_RANGE,
    CELL_UNIMPLEMENTED,
    CELL_INTERNAL,
    CELL_UNAVAILABLE,
    CELL_DATA_LOSS,
    CELL_UNAUTHENTICATED,
} cell_code;

/** Why a call failed. Free it with `cell_free`. */
typedef struct cell_error {
    cell_code code;
    /** For people. */
    const char *message;
    /** Whether the same call may succeed when it is made again. */
    bool retryable;
    /** False if the call certainly was not executed. */
    bool may_have_started;
    /** What else the service wants the caller to know; of the kind CELL_NULL if nothing. */
    cell_value data;
} cell_error;

/** Where a client finds its service, and how long it waits. Zero is the default of each. */
typedef struct cell_options {
    /** The name under which the service runs. Default: the name that the client was generated from. */
    const char *service;
    /** Default: $CELL_HOME, or else ~/.cell. */
    const char *home;
    /** How long each call may take. Default: as long as the server allows. */
    uint32_t timeout_ms;
} cell_options;

/**
 * What the function for a stream parameter returns. It runs on the thread that waits for the call, and may make calls
 * itself. What its item points to must last until the function is called again or the waiting ends.
 */
typedef enum cell_next {
    /** There are no further items. */
    CELL_NEXT_END,
    /** It has filled in an item. */
    CELL_NEXT_ITEM,
    /** It has no item now. It is asked again after the next item of the result, or after 10 ms. */
    CELL_NEXT_LATER,
    /** It has failed. The call ends with CELL_CANCELLED. */
    CELL_NEXT_CANCEL,
} cell_next;

/** Stands before each piece of memory of a result or an error. One that is its own `next` is not on the heap. */
typedef union cell_block {
    union cell_block *next;
    max_align_t alignment;
} cell_block;

/** Frees a result, an item or an error with all that it points to. Does nothing for NULL. */
CELL_FUNCTION void cell_free(void *result) {
    cell_block *block = result ? (cell_block *)result - 1 : nullptr;
    while (block && block->next != block) {
        cell_block *next = block->next;
        free(block);
        block = next;
    }
}

/** A C string as text. It is not copied. NULL is empty. */
CELL_FUNCTION cell_string cell_str(const char *text) {
    cell_string string = {text, text ? strlen(text) : 0};
    return string;
}

/** The property of an object. NULL if it has none of this name, or if `object` is NULL or no object. */
CELL_FUNCTION const cell_value *cell_get(const cell_value *object, const char *name) {
    size_t length = strlen(name);
    for (size_t index = 0; object && object->kind == CELL_MAP && index < object->map.count; index++) {
        const cell_entry *entry = &object->map.entries[index];
        if (entry->key.kind != CELL_STRING || entry->key.string.length != length) continue;
        if (length == 0 || memcmp(entry->key.string.data, name, length) == 0) return &entry->value;
    }
    return nullptr;
}

/** The name of a code in the protocol, such as "NOT_FOUND". */
CELL_FUNCTION const char *cell_code_name(cell_code code) {
    static const char *const names[] = {
        "OK",        "CANCELLED",       "UNKNOWN",           "INVALID_ARGUMENT",   "DEADLINE_EXCEEDED",
        "NOT_FOUND", "ALREADY_EXISTS",  "PERMISSION_DENIED", "RESOURCE_EXHAUSTED", "FAILED_PRECONDITION",
        "ABORTED",   "OUT_OF_RANGE",    "UNIMPLEMENTED",     "INTERNAL",           "UNAVAILABLE",
        "DATA_LOSS", "UNAUTHENTICATED",
    };
    return names[(size_t)code < sizeof names / sizeof *names ? code : CELL_UNKNOWN];
}
