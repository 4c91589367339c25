// Writes a request's JSON. The client does so twice: to check and count the bytes, and then to send them.
#pragma once

#include "decimal.h"
#include "type.h"

typedef struct cell_mcu__writer {
    cell_mcu_client *client;
    /** The bytes counted so far, or those that wait in the buffer. */
    size_t length;
    bool is_sending;
    cell_mcu_code code;
} cell_mcu__writer;

static void cell_mcu__flush(cell_mcu__writer *writer) {
    cell_mcu_client *client = writer->client;
    for (size_t at = 0; at < writer->length && writer->code == CELL_MCU_OK;) {
        const long sent = client->send(client->context, (const uint8_t *)client->buffer + at, writer->length - at);
        if (sent == 0) writer->code = CELL_MCU_TIMED_OUT;
        if (sent < 0) writer->code = CELL_MCU_DISCONNECTED;
        at += (size_t)sent;
    }
    writer->length = 0;
}

static void cell_mcu__put(cell_mcu__writer *writer, int byte) {
    if (writer->is_sending) writer->client->buffer[writer->length] = (char)byte;
    if (++writer->length == writer->client->buffer_size && writer->is_sending) cell_mcu__flush(writer);
}

static void cell_mcu__put_text(cell_mcu__writer *writer, const char *text) {
    while (*text) cell_mcu__put(writer, *text++);
}

/** It subtracts, because a division of 64 bits takes 600 bytes of flash on a small processor. */
static void cell_mcu__put_digits(cell_mcu__writer *writer, uint64_t value) {
    bool has_begun = false;
    for (int place = 19; place >= 0; place--) {
        uint64_t unit = 1;
        int digit = 0;
        for (int i = 0; i < place; i++) unit *= 10;
        for (; value >= unit; value -= unit) digit++;
        has_begun = has_begun || digit > 0 || place == 0;
        if (has_begun) cell_mcu__put(writer, '0' + digit);
    }
}

static void cell_mcu__put_float(cell_mcu__writer *writer, uint64_t bits, size_t size) {
    const uint64_t magnitude = bits & ~CELL_MCU__SIGN(size);
    int power;
    if (magnitude >= CELL_MCU__INFINITY(size)) {
        const char *infinity = magnitude == bits ? "\"Infinity\"" : "\"-Infinity\"";
        cell_mcu__put_text(writer, magnitude == CELL_MCU__INFINITY(size) ? infinity : "\"NaN\"");
        return;
    }
    if (magnitude != bits) cell_mcu__put(writer, '-');
    cell_mcu__put_digits(writer, cell_mcu__to_decimal(magnitude, &power, size));
    cell_mcu__put_text(writer, power < 0 ? "e-" : "e");
    cell_mcu__put_digits(writer, (uint64_t)(power < 0 ? -power : power));
}

static void cell_mcu__put_scalar(cell_mcu__writer *writer, const cell_mcu__type *type, const uint8_t *value) {
    uint64_t bits = cell_mcu__load(value, type->size);
    if (type->kind == CELL_MCU__FLOAT) {
        cell_mcu__put_float(writer, bits, type->size);
        return;
    }
    const uint64_t sign = UINT64_C(1) << (8 * type->size - 1);
    const bool is_bigint = type->size == 8 && type->kind != CELL_MCU__DATE;
    if (is_bigint) cell_mcu__put(writer, '"');
    if (type->kind != CELL_MCU__UNSIGNED && bits & sign) {
        cell_mcu__put(writer, '-');
        bits = 2 * sign - bits;
    }
    cell_mcu__put_digits(writer, bits);
    if (is_bigint) cell_mcu__put(writer, '"');
}

static bool cell_mcu__put_string(cell_mcu__writer *writer, const uint8_t *text, size_t capacity) {
    // Sending would overwrite a text inside the buffer, such as the client's `message`.
    if ((uintptr_t)text - (uintptr_t)writer->client->buffer < writer->client->buffer_size) return false;
    cell_mcu__put(writer, '"');
    for (; *text; text++) {
        if (capacity-- == 0) return false;
        if (*text == '"' || *text == '\\') cell_mcu__put(writer, '\\');
        if (*text < 0x20) cell_mcu__put_text(writer, *text < 0x10 ? "\\u000" : "\\u001");
        cell_mcu__put(writer, *text < 0x20 ? "0123456789abcdef"[*text & 15] : *text);
    }
    cell_mcu__put(writer, '"');
    return true;
}

static void cell_mcu__put_bytes(cell_mcu__writer *writer, const uint8_t *data, size_t length) {
    cell_mcu__put(writer, '"');
    for (size_t at = 0; at < length; at += 3) {
        uint32_t group = 0;
        for (size_t i = 0; i < 3; i++) group = group << 8 | (at + i < length ? data[at + i] : 0u);
        for (size_t i = 0; i < 4; i++) {
            cell_mcu__put(writer, at + i <= length ? cell_mcu__base64[group >> (18 - 6 * i) & 63] : '=');
        }
    }
    cell_mcu__put(writer, '"');
}

/** Writes the comma before a member other than the first, and the member's name if it has one. */
static void cell_mcu__put_name(cell_mcu__writer *writer, const char *json, bool is_first) {
    if (!is_first) cell_mcu__put(writer, ',');
    if (json == NULL) return;
    cell_mcu__put_text(writer, json);
    cell_mcu__put(writer, ':');
}

static bool cell_mcu__encode(cell_mcu__writer *writer, const cell_mcu__type *type, const uint8_t *value);

static bool cell_mcu__put_list(cell_mcu__writer *writer, const cell_mcu__type *type, const uint8_t *value) {
    const size_t count = (size_t)cell_mcu__load(value, sizeof(size_t));
    const bool is_record = type->kind == CELL_MCU__RECORD;
    const cell_mcu__type *items = type->fields->type;
    if (count > type->count) return false;
    cell_mcu__put(writer, is_record ? '{' : '[');
    for (size_t i = 0; i < count; i++) {
        const uint8_t *item = value + type->fields->offset + i * type->size;
        cell_mcu__put_name(writer, NULL, i == 0);
        if (!cell_mcu__encode(writer, is_record ? items->fields[0].type : items, item)) return false;
        if (!is_record) continue;
        cell_mcu__put(writer, ':');
        if (!cell_mcu__encode(writer, items->fields[1].type, item + items->fields[1].offset)) return false;
    }
    cell_mcu__put(writer, is_record ? '}' : ']');
    return true;
}

static bool cell_mcu__put_fields(cell_mcu__writer *writer, const cell_mcu__type *type, const uint8_t *value) {
    const bool is_object = type->kind == CELL_MCU__OBJECT;
    size_t written = 0;
    cell_mcu__put(writer, is_object ? '{' : '[');
    for (size_t i = 0; i < type->count; i++) {
        const cell_mcu__field *field = &type->fields[i];
        if (field->flag && !value[field->flag - 1]) continue;
        // A tuple needs null in the place of an absent element that others follow.
        while (!is_object && written < i) cell_mcu__put_text(writer, written++ == 0 ? "null" : ",null");
        cell_mcu__put_name(writer, field->json, written++ == 0);
        if (!cell_mcu__encode(writer, field->type, value + field->offset)) return false;
    }
    cell_mcu__put(writer, is_object ? '}' : ']');
    return true;
}

/** Returns false if a length, a count or an enum is beyond its bound. It recurses as deep as the type is nested. */
static bool cell_mcu__encode(cell_mcu__writer *writer, const cell_mcu__type *type, const uint8_t *value) {
    const cell_mcu__field *field = type->fields;
    uint64_t number;
    switch (type->kind) {
        case CELL_MCU__ENUM:
        case CELL_MCU__UNION:
            if ((number = cell_mcu__load(value, type->size)) >= type->count) return false;
            field += number;
            if (field->type) return cell_mcu__encode(writer, field->type, value + field->offset);
            cell_mcu__put_text(writer, field->json);
            return true;
        case CELL_MCU__STRING: return cell_mcu__put_string(writer, value, type->count);
        case CELL_MCU__BYTES:
            if ((number = cell_mcu__load(value, sizeof(size_t))) > type->count) return false;
            cell_mcu__put_bytes(writer, value + field->offset, (size_t)number);
            return true;
        case CELL_MCU__LIST:
        case CELL_MCU__RECORD: return cell_mcu__put_list(writer, type, value);
        case CELL_MCU__NULLABLE:
            if (*value) return cell_mcu__encode(writer, field->type, value + field->offset);
            cell_mcu__put_text(writer, "null");
            return true;
        case CELL_MCU__OBJECT:
        case CELL_MCU__TUPLE: return cell_mcu__put_fields(writer, type, value);
        default: cell_mcu__put_scalar(writer, type, value); return true;
    }
}

/** Writes a request's body. `args` has a pointer for each parameter, which is NULL for an absent one. */
static bool cell_mcu__put_args(cell_mcu__writer *writer, const cell_mcu__method *method, const void *const *args) {
    const bool has_names = method->param_count == 0 || method->params->json != NULL;
    size_t written = 0;
    if (has_names) cell_mcu__put(writer, '{');
    for (size_t i = 0; i < method->param_count; i++) {
        const cell_mcu__field *param = &method->params[i];
        if (args[i] == NULL && param->flag) continue;
        cell_mcu__put_name(writer, param->json, written++ == 0);
        if (args[i] == NULL || !cell_mcu__encode(writer, param->type, (const uint8_t *)args[i])) return false;
    }
    if (has_names) cell_mcu__put(writer, '}');
    return true;
}
