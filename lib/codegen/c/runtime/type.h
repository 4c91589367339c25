// The tables in which the generator describes each C type. One encoder and one decoder follow them.
#pragma once

#include "token.h"

typedef enum cell__kind {
    CELL__OF_UNKNOWN,
    CELL__OF_BOOLEAN,
    // These three have the width that their size says.
    CELL__OF_FLOAT,
    CELL__OF_SIGNED,
    CELL__OF_UNSIGNED,
    CELL__OF_BIGINT,
    CELL__OF_STRING,
    CELL__OF_BYTES,
    CELL__OF_DATE,
    // One literal or null. It takes no memory.
    CELL__OF_CONSTANT,
    CELL__OF_ENUM,
    CELL__OF_LIST,
    CELL__OF_MAP,
    // A map whose keys are properties.
    CELL__OF_RECORD,
    CELL__OF_NULLABLE,
    CELL__OF_OBJECT,
    CELL__OF_TUPLE,
    CELL__OF_UNION,
} cell__kind;

enum {
    CELL__OPTIONAL = 1,
    CELL__NULLABLE = 2,
    // The member is a pointer to the value. NULL stands for the flag `has`.
    CELL__POINTER = 4,
    // Of a parameter: its type is a list, whose items are arguments.
    CELL__REST = 8,
};

typedef struct cell__type cell__type;

// A property, an element, a variant, a parameter, or the key or value of an entry.
typedef struct cell__field {
    const cell__type *type;
    unsigned flags;
    // Offsets of the value and its flags. A field that is optional or nullable has `has`; one that is both, `is_null`
    // too.
    size_t value, has, is_null;
    cell_string name;
} cell__field;

// Indexes of variants.
typedef struct cell__variants {
    const uint16_t *indexes;
    size_t count;
} cell__variants;

// The variants that can have what is at a place, and the variants that declare it. Both ascend.
typedef struct cell__outcome {
    cell__variants possible, keeping;
} cell__outcome;

typedef struct cell__case {
    cell__token literal;
    cell__outcome outcome;
} cell__case;

// Looks at one property of a map or one element of a list.
typedef struct cell__test {
    cell__row container;
    cell_string key;
    size_t index;
    const char *expected;
    const cell__case *cases;
    size_t case_count;
    cell__outcome rows[CELL__EXTENSION];
} cell__test;

// Tells the variants of a union apart.
typedef struct cell__choice {
    // The candidates by the row of the value, in the order in which they are tried.
    cell__variants by_row[CELL__EXTENSION];
    const cell__test *tests;
    size_t test_count;
    // The size of the member `kind`, with which the struct begins.
    size_t kind_size;
} cell__choice;

struct cell__type {
    cell__kind kind;
    size_t size;
    // How messages call it.
    const char *text;
    // Of `fields` or of `literals`.
    size_t count;
    const cell__field *fields;
    const cell__token *literals;
    // Of a list or a map: the size of an item or an entry. An item is the one field; an entry has two.
    size_t item_size;
    // The map of an object's further properties, or the list of a tuple's rest.
    const cell__field *others;
    const cell__choice *choice;
    // Of an object that keeps its undeclared properties: the offset of its pointer to a `cell__carried`.
    bool is_carrier;
    size_t carried;
};

// The fields of a record that a newer release has added. They go back to the service that sent them, and nowhere else.
typedef struct cell__carried {
    const char *service;
    size_t count, length;
    uint8_t entries[];
} cell__carried;

// The layout of every list and map. It is copied from and to them, since their types differ.
typedef struct cell__items {
    const char *items;
    size_t count;
} cell__items;

// The types of a cell_value's members, by its kind.
static const cell__type cell__value_types[CELL_MAP + 1];
static const cell__type cell__unknown = {.kind = CELL__OF_UNKNOWN, .size = sizeof(cell_value), .text = "a value"};
static const cell__field cell__value_fields[] = {
    {.type = &cell__unknown, .value = offsetof(cell_entry, key)},
    {.type = &cell__unknown, .value = offsetof(cell_entry, value)},
};
static const cell__type cell__value_types[CELL_MAP + 1] = {
    {CELL__OF_CONSTANT, 0, "a value", 1, .literals = &(const cell__token){.row = CELL__NIL}},
    {CELL__OF_BOOLEAN, sizeof(bool), .text = "boolean"},
    {CELL__OF_FLOAT, sizeof(double), .text = "number"},
    {CELL__OF_BIGINT, sizeof(cell_bigint), .text = "bigint"},
    {CELL__OF_STRING, sizeof(cell_string), .text = "string"},
    {CELL__OF_BYTES, sizeof(cell_bytes), .text = "Uint8Array"},
    {CELL__OF_DATE, sizeof(cell_date), .text = "Date"},
    {CELL__OF_LIST, sizeof(cell_array), "an array", 1, cell__value_fields, .item_size = sizeof(cell_value)},
    {CELL__OF_RECORD, sizeof(cell_map), "a map", 2, cell__value_fields, .item_size = sizeof(cell_entry)},
};

// An integer or an enum of any size.
typedef union cell__sized {
    uint8_t u8;
    uint16_t u16;
    uint32_t u32;
    uint64_t u64;
} cell__sized;

static uint64_t cell__load(const void *place, size_t size) {
    cell__sized bits = {.u64 = 0};
    memcpy(&bits, place, size);
    return size == 1 ? bits.u8 : size == 2 ? bits.u16 : size == 4 ? bits.u32 : bits.u64;
}

static void cell__store(void *place, size_t size, uint64_t value) {
    cell__sized bits = {.u64 = value};
    if (size == 1) bits.u8 = (uint8_t)value;
    if (size == 2) bits.u16 = (uint16_t)value;
    if (size == 4) bits.u32 = (uint32_t)value;
    memcpy(place, &bits, size);
}

static bool cell__is_both(const cell__field *field) {
    return (field->flags & CELL__OPTIONAL) && (field->flags & CELL__NULLABLE);
}
