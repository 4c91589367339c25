// Writes MessagePack, each value in the format that the protocol lays down for it.
#pragma once

#include "token.h"

// Writes the last `width` bytes of a value, the most significant first.
static void cell__put_bits(cell__buffer *out, uint64_t bits, size_t width) {
    if (!cell__reserve(out, width)) return;
    while (width-- > 0) out->data[out->length++] = (uint8_t)(bits >> 8 * width);
}

static void cell__put(cell__buffer *out, unsigned lead, uint64_t bits, size_t width) {
    cell__put_bits(out, lead, 1);
    cell__put_bits(out, bits, width);
}

// Writes a count in 8, 16 or 32 bits. `lead` is that of the format with 16 bits; the others are its neighbours.
static void cell__put_count(cell__buffer *out, unsigned lead, uint64_t count, bool has_8_bits) {
    size_t width = count <= UINT8_MAX && has_8_bits ? 1 : count <= UINT16_MAX ? 2 : 4;
    cell__put(out, lead - 1 + (unsigned)width / 2, count, width);
}

// An integer of at most 32 bits in its shortest format; every other number as float 64.
static void cell__put_number(cell__buffer *out, double number) {
    int64_t whole = number >= INT32_MIN && number <= UINT32_MAX ? (int64_t)number : 0;
    double rounded = (double)whole;
    uint64_t bits, rounded_bits;
    memcpy(&bits, &number, sizeof bits);
    memcpy(&rounded_bits, &rounded, sizeof bits);
    if (bits != rounded_bits) {
        cell__put(out, 0xcb, bits, 8);
    } else if (whole >= -32 && whole <= INT8_MAX) {
        cell__put_bits(out, (uint64_t)whole, 1);
    } else if (whole > 0) {
        cell__put_count(out, 0xcd, (uint64_t)whole, true);
    } else {
        size_t width = whole >= INT8_MIN ? 1 : whole >= INT16_MIN ? 2 : 4;
        cell__put(out, 0xd0 + (unsigned)width / 2, (uint64_t)whole, width);
    }
}

static void cell__put_date(cell__buffer *out, cell_date date) {
    int64_t ms = (date % 1000 + 1000) % 1000;
    uint64_t seconds = (uint64_t)((date - ms) / 1000), nanos = (uint64_t)ms * 1000000;
    if (seconds >> 34 != 0) {
        cell__put(out, 0xc7, 12 << 8 | 0xff, 2);
        cell__put_bits(out, nanos, 4);
        cell__put_bits(out, seconds, 8);
    } else {
        bool is_short = nanos == 0 && seconds >> 32 == 0;
        cell__put(out, is_short ? 0xd6 : 0xd7, 0xff, 1);
        cell__put_bits(out, nanos << 34 | seconds, is_short ? 4 : 8);
    }
}

static void cell__put_header(cell__buffer *out, cell__row row, size_t count) {
    bool is_list = row == CELL__LIST;
    if (count < 16) {
        cell__put_bits(out, (is_list ? 0x90 : 0x80) | count, 1);
    } else {
        cell__put_count(out, is_list ? 0xdc : 0xde, count, false);
    }
}

static void cell__put_text(cell__buffer *out, const void *text, size_t length) {
    if (length < 32) {
        cell__put_bits(out, 0xa0 | length, 1);
    } else {
        cell__put_count(out, 0xda, length, true);
    }
    cell__append(out, text, length);
}

static void cell__put_bigint(cell__buffer *out, cell_bigint value) {
    bool is_signed = value.is_negative || value.magnitude <= INT64_MAX;
    cell__put(out, is_signed ? 0xd3 : 0xcf, value.is_negative ? 0 - value.magnitude : value.magnitude, 8);
}

static void cell__put_nil(cell__buffer *out) {
    cell__put_bits(out, 0xc0, 1);
}

static void cell__put_literal(cell__buffer *out, const cell__token *literal) {
    switch (literal->row) {
        case CELL__TEXT: cell__put_text(out, literal->data, literal->length); break;
        case CELL__NUMBER: cell__put_number(out, literal->number); break;
        case CELL__WIDE: cell__put_bigint(out, literal->integer); break;
        case CELL__NIL: cell__put_nil(out); break;
        default: cell__put_bits(out, literal->row == CELL__TRUE ? 0xc3 : 0xc2, 1);
    }
}
