// Reads JSON's strings and numbers into C values. Each function returns OK, TOO_LONG or BAD_ANSWER.
#pragma once

#include "decimal.h"
#include "scan.h"
#include "type.h"

/** Returns the code unit of an escape `\uXXXX`, or a negative number. */
static int32_t cell_mcu__code_unit(const char *at) {
    int32_t unit = 0;
    if (!(at = cell_mcu__after(at, "\\u"))) return -1;
    for (int i = 0; i < 4; i++) {
        if (cell_mcu__hex(at[i]) < 0) return -1;
        unit = unit << 4 | cell_mcu__hex(at[i]);
    }
    return unit;
}

/** Returns the code point of the escape at `*at` and moves past it, or returns a negative number. */
static int32_t cell_mcu__unescape(const char **at) {
    for (const char *pair = "\"\"\\\\//b\bf\fn\nr\rt\t"; *pair; pair += 2) {
        if ((*at)[1] != pair[0]) continue;
        *at += 2;
        return pair[1];
    }
    const int32_t unit = cell_mcu__code_unit(*at);
    if (unit < 0) return unit;
    *at += 6;
    if (unit < 0xd800 || unit > 0xdfff) return unit;
    const int32_t low = cell_mcu__code_unit(*at);
    if (unit > 0xdbff || low < 0xdc00 || low > 0xdfff) return 0xfffd;
    *at += 6;
    return 0x10000 + ((unit - 0xd800) << 10) + (low - 0xdc00);
}

/** Always ends `text` with NUL, so it needs `capacity + 1` bytes. It may overlap the JSON if it begins before that. */
static cell_mcu_code cell_mcu__read_string(const char *at, uint8_t *text, size_t capacity) {
    if (*at++ != '"') return CELL_MCU_BAD_ANSWER;
    for (*text = 0; *at != '"'; *text = 0) {
        const bool is_escaped = *at == '\\';
        const int32_t point = is_escaped ? cell_mcu__unescape(&at) : (uint8_t)*at++;
        // A C string would silently end at an escaped NUL.
        if (point <= 0) return CELL_MCU_BAD_ANSWER;
        size_t more = !is_escaped || point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
        if (capacity <= more) return CELL_MCU_TOO_LONG;
        capacity -= more + 1;
        *text++ = (uint8_t)(more == 0 ? point : 0xff80 >> more | point >> 6 * more);
        while (more-- > 0) *text++ = (uint8_t)(0x80 | (point >> 6 * more & 63));
    }
    return CELL_MCU_OK;
}

static cell_mcu_code cell_mcu__read_bytes(const char *at, const cell_mcu__type *type, uint8_t *value) {
    size_t length = 0;
    unsigned group = 0, bits = 0;
    if (*at++ != '"') return CELL_MCU_BAD_ANSWER;
    for (; *at != '"' && *at != '='; at++) {
        unsigned digit = 0;
        while (digit < 64 && cell_mcu__base64[digit] != *at) digit++;
        if (digit == 64) return CELL_MCU_BAD_ANSWER;
        group = group << 6 | digit;
        if ((bits += 6) < 8) continue;
        if (length == type->count) return CELL_MCU_TOO_LONG;
        bits -= 8;
        value[type->fields->offset + length++] = (uint8_t)(group >> bits);
    }
    while (*at == '=') at++;
    cell_mcu__store(value, sizeof(size_t), length);
    return *at == '"' && bits < 6 ? CELL_MCU_OK : CELL_MCU_BAD_ANSWER;
}

/** Appends a decimal digit, unless the number would exceed 64 bits. */
static bool cell_mcu__append(uint64_t *number, char sign) {
    const unsigned digit = (unsigned)(sign - '0');
    if (*number > UINT64_MAX / 10 || *number * 10 > UINT64_MAX - digit) return false;
    *number = *number * 10 + digit;
    return true;
}

static cell_mcu_code cell_mcu__read_integer(const char *at, const cell_mcu__type *type, uint8_t *value) {
    const uint64_t sign = UINT64_C(1) << (8 * type->size - 1);
    uint64_t number = 0;
    if (type->size == 8 && *at++ != '"') return CELL_MCU_BAD_ANSWER;
    const bool is_negative = *at == '-';
    const char *end = cell_mcu__skip_digits(at += is_negative);
    if (!end || (type->size == 8 ? *end != '"' : *end == '.' || (*end | 0x20) == 'e')) return CELL_MCU_BAD_ANSWER;
    while (at < end && cell_mcu__append(&number, *at)) at++;
    const uint64_t most = type->kind == CELL_MCU__SIGNED ? sign - !is_negative : is_negative ? 0 : 2 * sign - 1;
    if (at < end || number > most) return type->size == 8 ? CELL_MCU_TOO_LONG : CELL_MCU_BAD_ANSWER;
    cell_mcu__store(value, type->size, is_negative ? 0 - number : number);
    return CELL_MCU_OK;
}

/** Far beyond any float's power of ten, and within the range of a 16-bit `int`. */
#define CELL_MCU__POWER_MAX 9999

/** Returns the bits of a well-formed number without a sign. Digits beyond 64 bits are ignored; the gateway has 17. */
static uint64_t cell_mcu__magnitude(const char *at, size_t size) {
    uint64_t digits = 0;
    int32_t power = 0, exponent = 0;
    bool is_full = false;
    for (bool is_fraction = false; cell_mcu__is_digit(*at) || *at == '.'; at++) {
        if (*at == '.') {
            is_fraction = true;
            continue;
        }
        is_full = is_full || !cell_mcu__append(&digits, *at);
        power += is_full - is_fraction;
    }
    if ((*at | 0x20) == 'e') {
        const bool is_negative = *++at == '-';
        if (!cell_mcu__is_digit(*at)) at++;
        while (cell_mcu__is_digit(*at) && exponent < CELL_MCU__POWER_MAX) exponent = exponent * 10 + *at++ - '0';
        power += is_negative ? -exponent : exponent;
    }
    if (power < -CELL_MCU__POWER_MAX) return 0;
    return cell_mcu__from_decimal(digits, power > CELL_MCU__POWER_MAX ? CELL_MCU__POWER_MAX : (int)power, size);
}

static cell_mcu_code cell_mcu__read_float(const char *at, size_t size, uint8_t *value) {
    const bool is_word = *at == '"';
    const bool is_negative = at[is_word] == '-';
    uint64_t bits = CELL_MCU__INFINITY(size);
    at += is_word + is_negative;
    if (!is_word && cell_mcu__is_digit(*at)) {
        bits = cell_mcu__magnitude(at, size);
    } else if (is_word && cell_mcu__after(at, "NaN\"")) {
        bits |= bits >> 1;
    } else if (!is_word || !cell_mcu__after(at, "Infinity\"")) {
        return CELL_MCU_BAD_ANSWER;
    }
    cell_mcu__store(value, size, is_negative ? bits | CELL_MCU__SIGN(size) : bits);
    return CELL_MCU_OK;
}

/** Reads the form of `Date.toISOString`. The days follow Howard Hinnant's `days_from_civil`. */
static cell_mcu_code cell_mcu__read_date(const char *at, uint8_t *value) {
    enum { YEAR, MONTH, DAY, HOUR, MINUTE, SECOND, MILLISECOND, PARTS };
    // Adding whole cycles of 400 years makes every year positive.
    const int32_t cycles = 2500, days_per_cycle = 146097, days_before_1970 = 719468;
    int32_t parts[PARTS];
    if (*at++ != '"') return CELL_MCU_BAD_ANSWER;
    const bool is_negative = *at == '-';
    if (is_negative || *at == '+') at++;
    for (int i = 0; i < PARTS; i++) {
        const char *end = cell_mcu__skip_digits(at);
        if (!end || end - at > (i == YEAR ? 6 : 3) || *end != "--T::.Z"[i]) return CELL_MCU_BAD_ANSWER;
        for (parts[i] = 0; at < end; at++) parts[i] = parts[i] * 10 + *at - '0';
        at++;
    }
    if (*at != '"' || parts[MONTH] < 1 || parts[MONTH] > 12) return CELL_MCU_BAD_ANSWER;
    const uint32_t year = (uint32_t)((is_negative ? -parts[YEAR] : parts[YEAR]) + 400 * cycles - (parts[MONTH] <= 2));
    const uint32_t days_before_month = (153 * (((uint32_t)parts[MONTH] + 9) % 12) + 2) / 5;
    const int32_t days = (int32_t)(365 * year + year / 4 - year / 100 + year / 400 + days_before_month) + parts[DAY] -
                         1 - cycles * days_per_cycle - days_before_1970;
    const int64_t seconds = (int64_t)days * 86400 + (parts[HOUR] * 60 + parts[MINUTE]) * 60 + parts[SECOND];
    cell_mcu__store(value, 8, (uint64_t)(seconds * 1000 + parts[MILLISECOND]));
    return CELL_MCU_OK;
}
