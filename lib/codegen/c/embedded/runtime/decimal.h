// Converts between binary and decimal fractions with integers only. The C library's conversions need a heap, and are
// larger than this whole client.
#pragma once

#include "public.h"

/** The number of bytes in a significand. The highest one only takes the carry of a multiplication. */
#define CELL_MCU__LIMBS 24
#define CELL_MCU__PRECISION (8 * (CELL_MCU__LIMBS - 1))

/** The number `limbs * 2^exponent`. After 400 steps its error is still too small to change a double's rounding. */
typedef struct cell_mcu__wide {
    uint8_t limbs[CELL_MCU__LIMBS];
    int exponent;
} cell_mcu__wide;

static void cell_mcu__multiply(cell_mcu__wide *wide, unsigned factor) {
    unsigned carry = 0;
    for (int i = 0; i < CELL_MCU__LIMBS; i++) {
        carry += wide->limbs[i] * factor;
        wide->limbs[i] = (uint8_t)carry;
        carry >>= 8;
    }
}

static void cell_mcu__divide(cell_mcu__wide *wide, unsigned divisor) {
    unsigned rest = 0;
    for (int i = CELL_MCU__LIMBS; i-- > 0; rest %= divisor) {
        rest = rest << 8 | wide->limbs[i];
        wide->limbs[i] = (uint8_t)(rest / divisor);
    }
}

/** Moves the highest bit of a number other than zero to its place below the carry. */
static void cell_mcu__normalize(cell_mcu__wide *wide) {
    for (; wide->limbs[CELL_MCU__LIMBS - 1] != 0; wide->exponent++) cell_mcu__divide(wide, 2);
    for (; wide->limbs[CELL_MCU__LIMBS - 2] < 0x80; wide->exponent--) cell_mcu__multiply(wide, 2);
}

static void cell_mcu__widen(cell_mcu__wide *wide, uint64_t value, int exponent) {
    const int lowest = CELL_MCU__LIMBS - 9;
    for (int i = 0; i < CELL_MCU__LIMBS; i++) {
        wide->limbs[i] = i < lowest ? 0 : (uint8_t)value;
        if (i >= lowest) value >>= 8;
    }
    wide->exponent = exponent - 8 * lowest;
    cell_mcu__normalize(wide);
}

/** Multiplies by 10 if `direction` is positive, and divides by 10 otherwise. Returns the power of ten applied. */
static int cell_mcu__scale(cell_mcu__wide *wide, int direction) {
    (direction > 0 ? cell_mcu__multiply : cell_mcu__divide)(wide, 10);
    cell_mcu__normalize(wide);
    return direction > 0 ? 1 : -1;
}

/** Returns the highest `count` bits, rounded to the nearest and to even. */
static uint64_t cell_mcu__round(const cell_mcu__wide *wide, int count) {
    uint64_t value = 0;
    bool has_half = false, has_more = false;
    for (int i = 0; i < CELL_MCU__PRECISION; i++) {
        const int place = CELL_MCU__PRECISION - 1 - i;
        const bool bit = wide->limbs[place / 8] >> place % 8 & 1;
        if (i < count) value = value << 1 | bit;
        if (i == count) has_half = bit;
        if (i > count && bit) has_more = true;
    }
    return value + (has_half && (has_more || value & 1));
}

/** The layout of IEEE 754 in 4 or 8 bytes. */
#define CELL_MCU__FRACTION_BITS(size) ((size) == 4 ? 23 : 52)
#define CELL_MCU__LEAST_EXPONENT(size) ((size) == 4 ? -149 : -1074)
#define CELL_MCU__INFINITY(size) ((size) == 4 ? UINT64_C(0xff) << 23 : UINT64_C(0x7ff) << 52)
#define CELL_MCU__SIGN(size) ((size) == 4 ? UINT64_C(1) << 31 : UINT64_C(1) << 63)

/** Returns the bits of the float that is nearest to `digits * 10^power`. */
static uint64_t cell_mcu__from_decimal(uint64_t digits, int power, size_t size) {
    const int fraction_bits = CELL_MCU__FRACTION_BITS(size);
    cell_mcu__wide wide;
    if (digits == 0 || power < -400) return 0;
    if (power > 400) return CELL_MCU__INFINITY(size);
    cell_mcu__widen(&wide, digits, 0);
    while (power != 0) power -= cell_mcu__scale(&wide, power);
    const int biased = wide.exponent + CELL_MCU__PRECISION - 1 - fraction_bits - CELL_MCU__LEAST_EXPONENT(size);
    if (biased < 0) return cell_mcu__round(&wide, fraction_bits + 1 + biased);
    // The significand's leading bit adds one to the exponent, and so does a carry from its rounding.
    const uint64_t bits = ((uint64_t)biased << fraction_bits) + cell_mcu__round(&wide, fraction_bits + 1);
    return bits < CELL_MCU__INFINITY(size) ? bits : CELL_MCU__INFINITY(size);
}

/** Returns the digits of a finite float without a sign, and sets their power of ten. They identify it exactly. */
static uint64_t cell_mcu__to_decimal(uint64_t bits, int *power, size_t size) {
    const int fraction_bits = CELL_MCU__FRACTION_BITS(size);
    const int stored = (int)(bits >> fraction_bits);
    const int biased = stored > 0 ? stored - 1 : 0;
    cell_mcu__wide wide;
    *power = 0;
    if (bits == 0) return 0;
    cell_mcu__widen(&wide, bits - ((uint64_t)biased << fraction_bits), biased + CELL_MCU__LEAST_EXPONENT(size));
    while (wide.exponent + CELL_MCU__PRECISION < 60) *power -= cell_mcu__scale(&wide, 1);
    while (wide.exponent + CELL_MCU__PRECISION > 63) *power -= cell_mcu__scale(&wide, -1);
    return cell_mcu__round(&wide, wide.exponent + CELL_MCU__PRECISION);
}
