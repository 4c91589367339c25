// Frames: a header of 20 bytes and a payload (section 2 of the protocol).
#pragma once

#include "decode.h"
#include "error.h"

#define CELL__HEADER_BYTES 20
// The longest payload that this client reads.
#define CELL__MESSAGE_BYTES_MAX (16 << 20)

enum {
    CELL__REQUEST = 1,
    CELL__RESPONSE,
    CELL__ERROR,
    CELL__ITEM,
    CELL__END,
    CELL__CANCEL,
    CELL__CREDIT,
    CELL__PING,
    CELL__PONG,
    CELL__GOAWAY,
};

enum { CELL__FLAG_METADATA = 1, CELL__FLAG_LAST = 2 };

typedef struct cell__header {
    size_t length;
    uint8_t kind, flags;
    uint16_t method;
    uint32_t call_id;
    // The gene of a request, or the bytes that a pong gives back; as a big-endian number.
    uint64_t last8;
} cell__header;

static uint32_t cell__little_endian(const uint8_t *bytes) {
    return bytes[0] | (uint32_t)bytes[1] << 8 | (uint32_t)bytes[2] << 16 | (uint32_t)bytes[3] << 24;
}

// False if a server may not send this kind, or not with these flags or this length.
static bool cell__parse_header(const uint8_t *bytes, cell__header *header) {
    *header = (cell__header){
        .length = cell__little_endian(bytes),
        .kind = bytes[4],
        .flags = bytes[5],
        .call_id = cell__little_endian(bytes + 8),
        .last8 = cell__big_endian(bytes + 12, 8),
    };
    uint8_t kind = header->kind;
    size_t length_max = kind <= CELL__ITEM ? UINT32_MAX : kind == CELL__CREDIT ? 9 : kind == CELL__GOAWAY ? 4096 : 0;
    bool are_flags_allowed = header->flags == 0 || (kind == CELL__ITEM && header->flags == CELL__FLAG_LAST);
    return kind > CELL__REQUEST && kind <= CELL__GOAWAY && are_flags_allowed && header->length <= length_max;
}

static void cell__put_frame_header(cell__buffer *out, cell__header header) {
    uint8_t bytes[CELL__HEADER_BYTES] = {
        [4] = header.kind, header.flags, (uint8_t)header.method, (uint8_t)(header.method >> 8)};
    for (int index = 0; index < 4; index++) {
        bytes[index] = (uint8_t)(header.length >> 8 * index);
        bytes[8 + index] = (uint8_t)(header.call_id >> 8 * index);
    }
    for (int index = 0; index < 8; index++) bytes[19 - index] = (uint8_t)(header.last8 >> 8 * index);
    cell__append(out, bytes, sizeof bytes);
}

// A payload without a type in the schema, for `cell_free`. NULL if it is no value. Only a lack of memory fails.
static cell_error *cell__decode_unknown(const uint8_t *payload, size_t length, cell_value **value) {
    cell__refusal refusal;
    *value = cell__decode(payload, length, &cell__unknown, nullptr, &refusal);
    return refusal.is_out_of_memory ? CELL__NO_MEMORY : nullptr;
}

// The text of a property; NULL if it is missing or no text.
static const char *cell__text_in(const cell_value *object, const char *name) {
    const cell_value *value = cell_get(object, name);
    return value && value->kind == CELL_STRING ? value->string.data : nullptr;
}

// The count in a property, or `otherwise`.
static size_t cell__count_in(const cell_value *object, const char *name, size_t otherwise) {
    const cell_value *value = cell_get(object, name);
    bool is_count = value && value->kind == CELL_NUMBER && value->number >= 0 && value->number <= UINT32_MAX;
    return is_count ? (size_t)value->number : otherwise;
}

// The error that the payload of an error frame describes.
static cell_error *cell__error_of(const uint8_t *payload, size_t length) {
    cell_value *fields;
    if (cell__decode_unknown(payload, length, &fields)) return CELL__NO_MEMORY;
    const char *name = cell__text_in(fields, "code"), *message = cell__text_in(fields, "message");
    cell_code code = CELL_UNKNOWN;
    for (cell_code known = CELL_CANCELLED; name && known <= CELL_UNAUTHENTICATED; known++) {
        if (strcmp(name, cell_code_name(known)) == 0) code = known;
    }
    cell_error *error = name && message
                            ? cell__fail(code, "%s", message)
                            : cell__fail(CELL_INTERNAL, "the server sent an error without a code and a message");
    if (error == CELL__NO_MEMORY || !name || !message) {
        cell_free(fields);
        return error;
    }
    const cell_value *retryable = cell_get(fields, "retryable"), *data = cell_get(fields, "data");
    const cell_value *started = cell_get(data, "started");
    if (retryable && retryable->kind == CELL_BOOLEAN) error->retryable = retryable->boolean;
    if (started && started->kind == CELL_BOOLEAN) error->may_have_started = started->boolean;
    if (data) error->data = *data;
    // The error is one block, and owns the memory of its data from now on.
    cell__arena_of(error).first->next = cell__arena_of(fields).first;
    return error;
}
