// Finds the parts of a JSON text. The text ends with NUL, and no function reads beyond a NUL.
#pragma once

#include "public.h"

/** The deepest nesting of an answer, including the properties that the client does not know. */
#define CELL_MCU__DEPTH_MAX 32

static bool cell_mcu__is_digit(int sign) {
    return sign >= '0' && sign <= '9';
}

static int cell_mcu__hex(int sign) {
    if (cell_mcu__is_digit(sign)) return sign - '0';
    return (sign | 0x20) >= 'a' && (sign | 0x20) <= 'f' ? (sign | 0x20) - 'a' + 10 : -1;
}

/** Returns the place after `prefix`, or NULL if the text does not begin with it. */
static const char *cell_mcu__after(const char *at, const char *prefix) {
    while (*prefix) {
        if (*at++ != *prefix++) return NULL;
    }
    return at;
}

static const char *cell_mcu__blanks(const char *at) {
    while (*at == ' ' || *at == '\n' || *at == '\r' || *at == '\t') at++;
    return at;
}

/** The functions that skip return the place after their part, or NULL if the part is malformed. */
static const char *cell_mcu__skip_digits(const char *at) {
    if (!cell_mcu__is_digit(*at)) return NULL;
    while (cell_mcu__is_digit(*at)) at++;
    return at;
}

static const char *cell_mcu__skip_scalar(const char *at) {
    if (*at == '"') {
        for (at++; *at != '"'; at++) {
            if (*at == '\\') at++;
            if ((uint8_t)*at < 0x20) return NULL;
        }
        return at + 1;
    }
    if (*at > '9') return cell_mcu__after(at, *at == 't' ? "true" : *at == 'f' ? "false" : "null");
    if (*at == '-') at++;
    at = *at == '0' ? at + 1 : cell_mcu__skip_digits(at);
    if (at && *at == '.') at = cell_mcu__skip_digits(at + 1);
    if (at && (*at | 0x20) == 'e') at = cell_mcu__skip_digits(at + 1 + (at[1] == '+' || at[1] == '-'));
    return at;
}

/** Skips a property's name, its colon and the blanks. */
static const char *cell_mcu__skip_name(const char *at) {
    if (*at != '"' || !(at = cell_mcu__skip_scalar(at))) return NULL;
    at = cell_mcu__blanks(at);
    return *at == ':' ? cell_mcu__blanks(at + 1) : NULL;
}

/** Skips a value and the blanks around it. It does not recurse, so an answer cannot exhaust the stack. */
static const char *cell_mcu__skip(const char *at) {
    // One bit for each open bracket, set for an object. The lowest is the innermost.
    uint32_t objects = 0;
    for (int depth = 0;;) {
        at = cell_mcu__blanks(at);
        if (objects & 1 && !(at = cell_mcu__skip_name(at))) return NULL;
        if (*at == '{' || *at == '[') {
            if (depth++ == CELL_MCU__DEPTH_MAX) return NULL;
            objects = objects << 1 | (*at == '{');
            at = cell_mcu__blanks(at + 1);
            if (*at != '}' && *at != ']') continue;
        } else if (!(at = cell_mcu__skip_scalar(at))) {
            return NULL;
        }
        for (at = cell_mcu__blanks(at); depth > 0 && *at != ','; depth--, objects >>= 1) {
            if (*at != (objects & 1 ? '}' : ']')) return NULL;
            at = cell_mcu__blanks(at + 1);
        }
        if (depth == 0) return at;
        at++;
    }
}

/** Returns the first member of the array or object at `at`, or NULL if it is empty. */
static const char *cell_mcu__first(const char *at) {
    at = cell_mcu__blanks(at + 1);
    return *at == ']' || *at == '}' ? NULL : at;
}

/** Returns the member after the one at `at`, or NULL. */
static const char *cell_mcu__following(const char *at, bool has_name) {
    if (has_name) at = cell_mcu__skip_name(at);
    if (at) at = cell_mcu__skip(at);
    return at && *at == ',' ? cell_mcu__blanks(at + 1) : NULL;
}

/** Returns the value of a property, or NULL. The object may be cut off after that value's start. */
static const char *cell_mcu__property(const char *object, const char *name_json) {
    const char *at = *object == '{' ? cell_mcu__first(object) : NULL;
    while (at && !cell_mcu__after(at, name_json)) at = cell_mcu__following(at, true);
    return at ? cell_mcu__skip_name(at) : NULL;
}
