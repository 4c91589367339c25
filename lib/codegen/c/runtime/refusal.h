// What is wrong with a value, and at which place in it.
#pragma once

#include "system.h"

// A string in a message is cut after so many bytes.
#define CELL__SHOWN_BYTES_MAX 40

typedef struct cell__refusal {
    // The way to the place, such as ".addresses[2].city". It grows at its front while the refusal travels outwards.
    char place[200];
    char problem[400];
    bool is_out_of_memory;
} cell__refusal;

// A few words for a message.
typedef struct cell__words {
    char text[4 * CELL__SHOWN_BYTES_MAX + 32];
} cell__words;

// The length of the character that begins a text; 0 if it is not UTF-8.
static size_t cell__character_bytes(const uint8_t *text, size_t length) {
    static const uint32_t least[] = {0, 0, 0x80, 0x800, 0x10000};
    if (text[0] < 0x80) return 1;
    size_t count = text[0] < 0xc0 ? 0 : text[0] < 0xe0 ? 2 : text[0] < 0xf0 ? 3 : text[0] < 0xf8 ? 4 : 0;
    if (count == 0 || count > length) return 0;
    uint32_t code = text[0] & (0x7fu >> count);
    for (size_t index = 1; index < count; index++) {
        if ((text[index] & 0xc0) != 0x80) return 0;
        code = code << 6 | (text[index] & 0x3fu);
    }
    return code < least[count] || code > 0x10ffff || (code >= 0xd800 && code < 0xe000) ? 0 : count;
}

// How many bytes at the beginning of a text are UTF-8.
static size_t cell__utf8_bytes(const void *text, size_t length) {
    size_t at = 0, count = 0;
    while (at < length && (count = cell__character_bytes((const uint8_t *)text + at, length - at)) > 0) at += count;
    return at;
}

// A string quoted and shortened.
static cell__words cell__quote(const char *before, const uint8_t *text, size_t length, const char *after) {
    cell__words words;
    size_t shown = cell__utf8_bytes(text, length < CELL__SHOWN_BYTES_MAX ? length : CELL__SHOWN_BYTES_MAX);
    char *end = words.text + snprintf(words.text, 16, "%s\"", before);
    for (size_t at = 0; at < shown; at++) {
        if (text[at] < 0x20 || text[at] == 0x7f) {
            end += snprintf(end, 5, "\\x%02x", text[at]);
            continue;
        }
        if (text[at] == '"' || text[at] == '\\') *end++ = '\\';
        *end++ = (char)text[at];
    }
    snprintf(end, 16, "%s\"%s", shown < length ? "..." : "", after);
    return words;
}

// Like all functions that fill in a refusal, this returns false.
[[gnu::format(printf, 2, 3)]]
static bool cell__refuse(cell__refusal *refusal, const char *format, ...) {
    va_list values;
    va_start(values, format);
    vsnprintf(refusal->problem, sizeof refusal->problem, format, values);
    va_end(values);
    refusal->problem[cell__utf8_bytes(refusal->problem, strlen(refusal->problem))] = 0;
    refusal->place[0] = 0;
    return false;
}

static bool cell__lack_memory(cell__refusal *refusal) {
    refusal->is_out_of_memory = true;
    return cell__refuse(refusal, "out of memory");
}

// Puts a step before the place. A way that is too long loses its end.
static bool cell__inside(cell__refusal *refusal, const char *step) {
    size_t added = strlen(step), kept = strlen(refusal->place), room = sizeof refusal->place - 1 - added;
    if (kept > room) kept = cell__utf8_bytes(refusal->place, room);
    memmove(refusal->place + added, refusal->place, kept);
    memcpy(refusal->place, step, added);
    refusal->place[added + kept] = 0;
    return false;
}

static bool cell__at_index(cell__refusal *refusal, size_t index) {
    char step[24];
    snprintf(step, sizeof step, "[%zu]", index);
    return cell__inside(refusal, step);
}

static bool cell__at_key(cell__refusal *refusal, const void *name, size_t length) {
    const uint8_t *key = name;
    bool is_word = length > 0 && length <= CELL__SHOWN_BYTES_MAX;
    for (size_t at = 0; is_word && at < length; at++) {
        bool is_letter = ((key[at] | 0x20) >= 'a' && (key[at] | 0x20) <= 'z') || key[at] == '_' || key[at] == '$';
        is_word = is_letter || (at > 0 && key[at] >= '0' && key[at] <= '9');
    }
    cell__words step = cell__quote("[", key, length, "]");
    if (is_word) snprintf(step.text, sizeof step.text, ".%.*s", (int)length, (const char *)key);
    return cell__inside(refusal, step.text);
}
