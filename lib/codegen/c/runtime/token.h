// The pieces of MessagePack, and how they compare and read in messages.
#pragma once

#include "memory.h"
#include "refusal.h"

// Lists and maps inside one another.
#define CELL__LEVELS_MAX 128
// How far a date may be from 1970.
#define CELL__DATE_MS_MAX INT64_C(8640000000000000)

// How a value begins. The tables of unions have a row for each, but that of a date stands for all extensions.
typedef enum cell__row {
    // The message has ended, or the value is absent.
    CELL__ABSENT,
    CELL__NIL,
    CELL__FALSE,
    CELL__TRUE,
    // An integer in a format of at most 32 bits, or a float.
    CELL__NUMBER,
    // An integer in a format of 64 bits.
    CELL__WIDE,
    CELL__TEXT,
    CELL__BINARY,
    CELL__TIMESTAMP,
    CELL__LIST,
    CELL__MAP,
    CELL__EXTENSION,
} cell__row;

// A value without parts, or the header of a list or map. The literals of the schema are tokens too.
typedef struct cell__token {
    cell__row row;
    // Of a number or a wide integer: whether `integer` holds it, and whether `number` does exactly.
    bool is_integer, is_number;
    double number;
    cell_bigint integer;
    cell_date date;
    const void *data;
    // Bytes of a text or of binary data, elements of a list, entries of a map.
    size_t length;
} cell__token;

static cell__token cell__text(const void *data, size_t length) {
    return (cell__token){.row = CELL__TEXT, .data = data, .length = length};
}

static bool cell__is_text(const cell__token *token, const char *text, size_t length) {
    return token->row == CELL__TEXT && token->length == length && (length == 0 || !memcmp(token->data, text, length));
}

static bool cell__matches(const cell__token *literal, const cell__token *token) {
    switch (literal->row) {
        case CELL__TEXT: return cell__is_text(token, literal->data, literal->length);
        case CELL__NUMBER: return token->is_number && token->number == literal->number;
        case CELL__WIDE:
            return token->is_integer && token->integer.is_negative == literal->integer.is_negative &&
                   token->integer.magnitude == literal->integer.magnitude;
        default: return token->row == literal->row;
    }
}

// The digits of a number or a wide integer between two texts.
static cell__words cell__digits(const char *before, const cell__token *token, const char *after) {
    cell__words words;
    const char *sign = token->integer.is_negative ? "-" : "";
    if (token->is_integer) {
        snprintf(words.text, sizeof words.text, "%s%s%" PRIu64 "%s", before, sign, token->integer.magnitude, after);
    } else {
        snprintf(words.text, sizeof words.text, "%s%.15g%s", before, token->number, after);
    }
    return words;
}

static cell__words cell__show(const cell__token *token) {
    static const char *const names[] = {
        [CELL__ABSENT] = "the end of the message",
        [CELL__NIL] = "null",
        [CELL__FALSE] = "boolean false",
        [CELL__TRUE] = "boolean true",
        [CELL__BINARY] = "binary data",
        [CELL__TIMESTAMP] = "a date",
        [CELL__LIST] = "an array",
        [CELL__MAP] = "a map",
        [CELL__EXTENSION] = "an extension of another type or size",
    };
    if (token->row == CELL__TEXT) return cell__quote("string ", token->data, token->length, "");
    if (!names[token->row]) return cell__digits(token->row == CELL__WIDE ? "integer " : "number ", token, "");
    cell__words words;
    snprintf(words.text, sizeof words.text, "%s", names[token->row]);
    return words;
}

static bool cell__mismatch(cell__refusal *refusal, const char *expected, const cell__token *found) {
    cell__words words = cell__show(found);
    return cell__refuse(refusal, "expected %s, found %s", expected, words.text);
}

static bool cell__missing(cell__refusal *refusal, const char *expected) {
    return cell__refuse(refusal, "missing, expected %s", expected);
}

static bool cell__duplicate_key(cell__refusal *refusal, const cell__token *key) {
    cell__words words = cell__show(key);
    return cell__refuse(refusal, "expected each key once, found %s again", words.text);
}

// Puts the key of a map's entry before the place.
static bool cell__at_entry(cell__refusal *refusal, const cell__token *key) {
    if (key->row == CELL__TEXT) return cell__at_key(refusal, key->data, key->length);
    if (key->row != CELL__NUMBER && key->row != CELL__WIDE) {
        return cell__inside(refusal, key->row == CELL__TRUE    ? ".get(true)"
                                     : key->row == CELL__FALSE ? ".get(false)"
                                                               : ".get(...)");
    }
    cell__words step = cell__digits(".get(", key, ")");
    return cell__inside(refusal, step.text);
}

// Refuses the one key that no object may have.
static bool cell__check_key(cell__refusal *refusal, const cell__token *key) {
    if (!cell__is_text(key, "__proto__", strlen("__proto__"))) return true;
    return cell__refuse(refusal, "expected no key \"__proto__\", which would set a prototype");
}

static bool cell__check_text(cell__refusal *refusal, const cell__token *text) {
    return cell__utf8_bytes(text->data, text->length) == text->length ||
           cell__refuse(refusal, "expected UTF-8, found other bytes");
}

static bool cell__check_level(cell__refusal *refusal, int level) {
    return level <= CELL__LEVELS_MAX ||
           cell__refuse(refusal, "expected at most %d levels, found more", CELL__LEVELS_MAX);
}
