// The tables that describe a schema's C types to the encoder and the decoder.
#pragma once

#include "public.h"

enum {
    /** One of the `count` JSON texts of `fields`, held as its index. This covers booleans, literals and null. */
    CELL_MCU__ENUM,
    CELL_MCU__SIGNED,
    CELL_MCU__UNSIGNED,
    CELL_MCU__FLOAT,
    CELL_MCU__DATE,
    CELL_MCU__STRING,
    CELL_MCU__BYTES,
    CELL_MCU__LIST,
    /** A list of tuples of a key and a value, which JSON holds as an object. */
    CELL_MCU__RECORD,
    CELL_MCU__NULLABLE,
    CELL_MCU__OBJECT,
    CELL_MCU__TUPLE,
    CELL_MCU__UNION
};

typedef struct cell_mcu__field {
    /** The JSON text of a property's name or of an enum's member. */
    const char *json;
    const struct cell_mcu__type *type;
    uint16_t offset;
    /** For an optional field, 1 + the offset of its `has_` flag. Otherwise 0. */
    uint16_t flag;
} cell_mcu__field;

/** A struct begins with its length, its `has_value` or its `kind`, if it has one. */
typedef struct cell_mcu__type {
    uint8_t kind;
    /** The size of a scalar, of a list's item, or of a union's `kind`. */
    uint16_t size;
    /** The capacity of a string, of bytes or of a list. Otherwise the number of fields. */
    uint16_t count;
    const cell_mcu__field *fields;
} cell_mcu__type;

typedef struct cell_mcu__method {
    const char *service_path, *path;
    /** The parameters. The only one has no name, because its value is the whole body. */
    const cell_mcu__field *params;
    uint16_t param_count;
    const cell_mcu__type *result;
    bool is_stream;
} cell_mcu__method;

/** Scalars are copied by bytes through this union, which suits any byte order and C's rules on aliasing. */
typedef union cell_mcu__scalar {
    uint8_t bytes[8];
    uint16_t u16;
    uint32_t u32;
    uint64_t u64;
} cell_mcu__scalar;

static uint64_t cell_mcu__load(const uint8_t *from, size_t size) {
    cell_mcu__scalar scalar;
    scalar.u64 = 0;
    for (size_t i = 0; i < size; i++) scalar.bytes[i] = from[i];
    return size == 1 ? scalar.bytes[0] : size == 2 ? scalar.u16 : size == 4 ? scalar.u32 : scalar.u64;
}

static void cell_mcu__store(uint8_t *to, size_t size, uint64_t value) {
    cell_mcu__scalar scalar;
    scalar.u64 = value;
    if (size == 1) scalar.bytes[0] = (uint8_t)value;
    if (size == 2) scalar.u16 = (uint16_t)value;
    if (size == 4) scalar.u32 = (uint32_t)value;
    for (size_t i = 0; i < size && i < sizeof scalar; i++) to[i] = scalar.bytes[i];
}

static const char cell_mcu__base64[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
