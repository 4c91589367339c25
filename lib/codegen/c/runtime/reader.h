// Reads MessagePack token by token.
#pragma once

#include "token.h"

typedef struct cell__reader {
    const uint8_t *at;
    size_t left;
    cell__refusal *refusal;
} cell__reader;

static const uint8_t *cell__advance(cell__reader *r, size_t count) {
    r->at += count;
    r->left -= count;
    return r->at - count;
}

static uint64_t cell__big_endian(const uint8_t *bytes, size_t width) {
    uint64_t value = 0;
    for (size_t index = 0; index < width; index++) value = value << 8 | bytes[index];
    return value;
}

static cell__token cell__integer_token(uint64_t bits, size_t width, bool is_signed) {
    bool is_negative = is_signed && bits >> (8 * width - 1);
    uint64_t magnitude = is_negative ? (0 - bits) & (UINT64_MAX >> (64 - 8 * width)) : bits;
    double number = (double)magnitude;
    return (cell__token){
        .row = width == 8 ? CELL__WIDE : CELL__NUMBER,
        .is_integer = true,
        .is_number = number < 0x1p64 && (uint64_t)number == magnitude,
        .number = is_negative ? -number : number,
        .integer = {is_negative, magnitude},
    };
}

static cell__token cell__float_token(uint64_t bits, size_t width) {
    union {
        uint32_t bits;
        float value;
    } single = {(uint32_t)bits};
    union {
        uint64_t bits;
        double value;
    } wide = {bits};
    return (cell__token){
        .row = CELL__NUMBER, .is_number = true, .number = width == 4 ? (double)single.value : wide.value};
}

// `bytes` are the type of the extension, and `length` more.
static cell__token cell__extension_token(const uint8_t *bytes, size_t length) {
    cell__token other = {.row = CELL__EXTENSION};
    if (bytes[0] != 0xff || (length != 4 && length != 8 && length != 12)) return other;
    uint64_t first = cell__big_endian(bytes + 1, length == 8 ? 8 : 4), nanos = length == 12 ? first : first >> 34;
    int64_t seconds = (int64_t)(length == 12 ? cell__big_endian(bytes + 5, 8) : first & UINT64_C(0x3ffffffff));
    if (nanos > 999999999 || seconds < -CELL__DATE_MS_MAX / 1000 || seconds > CELL__DATE_MS_MAX / 1000) return other;
    cell_date date = seconds * 1000 + (int64_t)(nanos / 1000000);
    return date > CELL__DATE_MS_MAX ? other : (cell__token){.row = CELL__TIMESTAMP, .date = date};
}

// Completes a token whose header has given its length.
static bool cell__read_sized(cell__reader *r, cell__row row, size_t length, cell__token *token) {
    bool is_extension = row == CELL__EXTENSION;
    if (length > r->left / (row == CELL__MAP ? 2 : 1) || (is_extension && length == r->left)) {
        return cell__refuse(r->refusal, "a length of %zu cannot be in the %zu bytes that are left of the message",
                            length, r->left);
    }
    *token = (cell__token){.row = row, .length = length};
    if (row == CELL__TEXT || row == CELL__BINARY) token->data = cell__advance(r, length);
    if (is_extension) *token = cell__extension_token(cell__advance(r, length + 1), length);
    return true;
}

static bool cell__read_token(cell__reader *r, cell__token *token) {
    // The bytes of the number or the length behind each lead from 0xc4 to 0xdf.
    static const uint8_t widths[] = {1, 2, 4, 1, 2, 4, 4, 8, 1, 2, 4, 8, 1, 2,
                                     4, 8, 0, 0, 0, 0, 0, 1, 2, 4, 2, 4, 2, 4};
    *token = (cell__token){.row = CELL__ABSENT};
    if (r->left == 0) return true;
    uint8_t lead = *cell__advance(r, 1);
    size_t width = lead >= 0xc4 && lead <= 0xdf ? widths[lead - 0xc4] : 0;
    if (width > r->left) return cell__mismatch(r->refusal, "a whole value", token);
    uint64_t bits = cell__big_endian(cell__advance(r, width), width);
    if (lead < 0x80 || lead >= 0xe0) {
        *token = cell__integer_token(lead, 1, true);
    } else if (lead < 0xc0) {
        cell__row row = lead < 0x90 ? CELL__MAP : lead < 0xa0 ? CELL__LIST : CELL__TEXT;
        return cell__read_sized(r, row, lead & (row == CELL__TEXT ? 0x1fu : 0x0fu), token);
    } else if (lead == 0xc1) {
        return cell__refuse(r->refusal, "expected a value, found the byte 0xc1, which begins none");
    } else if (lead < 0xc4) {
        token->row = lead == 0xc0 ? CELL__NIL : lead == 0xc2 ? CELL__FALSE : CELL__TRUE;
    } else if (lead < 0xca) {
        return cell__read_sized(r, lead < 0xc7 ? CELL__BINARY : CELL__EXTENSION, (size_t)bits, token);
    } else if (lead < 0xd4) {
        *token = lead < 0xcc ? cell__float_token(bits, width) : cell__integer_token(bits, width, lead >= 0xd0);
    } else if (lead < 0xd9) {
        return cell__read_sized(r, CELL__EXTENSION, (size_t)1 << (lead - 0xd4), token);
    } else {
        return cell__read_sized(r,
                                lead < 0xdc   ? CELL__TEXT
                                : lead < 0xde ? CELL__LIST
                                              : CELL__MAP,
                                (size_t)bits, token);
    }
    return true;
}

static bool cell__peek_token(cell__reader r, cell__token *token) {
    return cell__read_token(&r, token);
}

// Reads nil if it comes next.
static bool cell__take_nil(cell__reader *r) {
    return r->left > 0 && *r->at == 0xc0 && cell__advance(r, 1);
}

// Passes over so many values.
static bool cell__skip(cell__reader *r, uint64_t count) {
    for (cell__token token; count > 0; count--) {
        if (!cell__read_token(r, &token)) return false;
        if (token.row == CELL__ABSENT) return cell__mismatch(r->refusal, "a value", &token);
        count += (uint64_t)token.length * (token.row == CELL__MAP ? 2 : token.row == CELL__LIST);
    }
    return true;
}

// The order of keys without parts. As in JavaScript, -0 equals 0 and NaN equals NaN.
static int cell__compare_keys(const void *one, const void *other) {
    const cell__token *a = one, *b = other;
    if (a->row != b->row) return a->row < b->row ? -1 : 1;
    if (a->length != b->length) return a->length < b->length ? -1 : 1;
    if (a->length > 0) return memcmp(a->data, b->data, a->length);
    if (isnan(a->number) || isnan(b->number)) return !!isnan(a->number) - !!isnan(b->number);
    if (a->number != b->number || a->row != CELL__WIDE) return (a->number > b->number) - (a->number < b->number);
    return (a->integer.magnitude > b->integer.magnitude) - (a->integer.magnitude < b->integer.magnitude);
}

// Refuses a key that comes twice among the entries at a reader. The entries are known to be well-formed.
static bool cell__check_keys(cell__reader r, size_t entries) {
    if (entries < 2) return true;
    cell__token *keys = calloc(entries, sizeof *keys);
    if (!keys) return cell__lack_memory(r.refusal);
    size_t count = 0;
    while (entries-- > 0 && cell__peek_token(r, &keys[count]) && cell__skip(&r, 2)) {
        // A key of any further row is an object in JavaScript, and equals no other.
        if (keys[count].row <= CELL__TEXT) count++;
    }
    qsort(keys, count, sizeof *keys, cell__compare_keys);
    size_t at = 1;
    while (at < count && cell__compare_keys(&keys[at - 1], &keys[at]) != 0) at++;
    bool are_different = at >= count || cell__duplicate_key(r.refusal, &keys[at]);
    free(keys);
    return are_different;
}
