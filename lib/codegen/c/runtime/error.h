// Errors. A function that may fail returns one, or NULL; its caller owns it.
#pragma once

#include "memory.h"

static struct {
    cell_block block;
    cell_error error;
} cell__no_memory = {
    {&cell__no_memory.block},
    {.code = CELL_RESOURCE_EXHAUSTED, .message = "this process is out of memory", .may_have_started = true},
};

// All threads share this error, so it is never changed.
#define CELL__NO_MEMORY (&cell__no_memory.error)

[[gnu::format(printf, 2, 3)]]
static cell_error *cell__fail(cell_code code, const char *format, ...) {
    va_list values;
    va_start(values, format);
    int length = vsnprintf(nullptr, 0, format, values);
    va_end(values);
    cell__arena arena = {};
    cell_error *error = length < 0 ? nullptr : cell__allocate(&arena, 1, sizeof *error + (size_t)length + 1);
    if (!error) return CELL__NO_MEMORY;
    char *message = (char *)(error + 1);
    va_start(values, format);
    vsnprintf(message, (size_t)length + 1, format, values);
    va_end(values);
    *error = (cell_error){code, message, .retryable = code == CELL_UNAVAILABLE, .may_have_started = true};
    return error;
}

// Sets a property of an error's data; with NULL it removes it. `name` and what `value` points to are not copied.
static cell_error *cell__with_data(cell_error *error, const char *name, const cell_value *value) {
    if (error == CELL__NO_MEMORY || (error->data.kind != CELL_NULL && error->data.kind != CELL_MAP)) return error;
    const cell_value *replaced = cell_get(&error->data, name);
    if (!value && !replaced) return error;
    cell_map old = error->data.kind == CELL_MAP ? error->data.map : (cell_map){};
    cell__arena arena = cell__arena_of(error);
    cell_entry *entries = cell__allocate(&arena, old.count + 1, sizeof *entries);
    if (!entries) return error;
    size_t count = 0;
    for (size_t index = 0; index < old.count; index++) {
        if (&old.entries[index].value != replaced) entries[count++] = old.entries[index];
    }
    if (value) entries[count++] = (cell_entry){{CELL_STRING, .string = cell_str(name)}, *value};
    error->data = (cell_value){CELL_MAP, .map = {entries, count}};
    return error;
}

static cell_error *cell__set_started(cell_error *error, bool may_have_started) {
    if (!error || error == CELL__NO_MEMORY) return error;
    error->may_have_started = may_have_started;
    return cell__with_data(error, "started", may_have_started ? nullptr : &(cell_value){.kind = CELL_BOOLEAN});
}

static cell_error *cell__not_started(cell_error *error) {
    return cell__set_started(error, false);
}

static cell_error *cell__too_large(const char *what, size_t bytes, size_t bytes_max) {
    cell_error *error =
        cell__fail(CELL_RESOURCE_EXHAUSTED, "%s: expected at most %zu bytes, found %zu: send a stream or parts", what,
                   bytes_max, bytes);
    return cell__with_data(error, "limit", &(cell_value){CELL_STRING, .string = cell_str("messageBytesMax")});
}

// Gives an error to the user, who may not want it. Returns its code.
static cell_code cell__report(cell_error *error, cell_error **place) {
    cell_code code = error ? error->code : CELL_OK;
    if (place) {
        *place = error;
    } else {
        cell_free(error);
    }
    return code;
}
