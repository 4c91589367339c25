// Writes a C value as its type says, and refuses what the wire cannot carry.
#pragma once

#include "reader.h"
#include "type.h"
#include "writer.h"

typedef struct cell__encoder {
    cell__buffer *out;
    cell__refusal *refusal;
    int level;
    // The receiver, or NULL.
    const char *service;
} cell__encoder;

static bool cell__write(cell__encoder e, const cell__type *type, const char *value);

static bool cell__check_pointer(cell__encoder e, const void *data, size_t count) {
    if (count > UINT32_MAX) return cell__refuse(e.refusal, "expected a length below 2^32, found %zu", count);
    return data || count == 0 || cell__refuse(e.refusal, "expected a pointer for the length %zu, found NULL", count);
}

static bool cell__load_items(cell__encoder e, const char *value, cell__items *items) {
    memcpy(items, value, sizeof *items);
    return cell__check_pointer(e, items->items, items->count);
}

// Where the value of a field is; NULL if it is absent or null.
static const char *cell__value_of(const cell__field *field, const char *owner) {
    const char *value = owner + field->value;
    if (cell__is_both(field) && owner[field->is_null]) return nullptr;
    if (field->flags & CELL__POINTER) {
        memcpy(&value, owner + field->value, sizeof value);
        return value;
    }
    return field->flags == 0 || owner[field->has] ? value : nullptr;
}

static bool cell__is_absent(const cell__field *field, const char *owner) {
    if (!(field->flags & CELL__OPTIONAL) || cell__value_of(field, owner)) return false;
    // Beside the flag `has`, the flag `is_null` counts only if that is set.
    return !(cell__is_both(field) && owner[field->is_null] && (field->flags & CELL__POINTER || owner[field->has]));
}

// Writes nil for NULL, if the field allows that.
static bool cell__write_or_nil(cell__encoder e, const cell__field *field, const char *value) {
    if (value) return cell__write(e, field->type, value);
    cell__put_nil(e.out);
    if (field->flags & (CELL__OPTIONAL | CELL__NULLABLE)) return true;
    return cell__refuse(e.refusal, "expected %s, found NULL", field->type->text);
}

static bool cell__write_field(cell__encoder e, const cell__field *field, const char *owner) {
    return cell__write_or_nil(e, field, cell__value_of(field, owner));
}

// Writes the items of a list without its header. `first` is the index of the first one in messages.
static bool cell__write_items(cell__encoder e, const cell__type *list, cell__items items, size_t first) {
    for (size_t index = 0; index < items.count; index++) {
        const char *item = items.items + index * list->item_size;
        if (!cell__write(e, list->fields->type, item)) return cell__at_index(e.refusal, first + index);
    }
    return true;
}

// A reader of what was written from an offset on.
static cell__reader cell__written(cell__encoder e, size_t start) {
    return (cell__reader){e.out->data + start, e.out->length - start, e.refusal};
}

static bool cell__write_entries(cell__encoder e, const cell__type *map, cell__items entries) {
    for (size_t index = 0; index < entries.count; index++) {
        const char *entry = entries.items + index * map->item_size;
        size_t start = e.out->length;
        if (!cell__write_field(e, &map->fields[0], entry)) return false;
        bool is_written = cell__write_field(e, &map->fields[1], entry);
        if (e.out->has_failed) return cell__lack_memory(e.refusal);
        cell__token key;
        if (!cell__peek_token(cell__written(e, start), &key)) return false;
        if (!is_written) return cell__at_entry(e.refusal, &key);
        if (map->kind == CELL__OF_RECORD && !cell__check_key(e.refusal, &key)) return false;
    }
    return true;
}

static bool cell__write_map(cell__encoder e, const cell__type *type, const char *value) {
    cell__items entries;
    if (!cell__load_items(e, value, &entries)) return false;
    cell__put_header(e.out, CELL__MAP, entries.count);
    size_t start = e.out->length;
    if (!cell__write_entries(e, type, entries)) return false;
    return entries.count < 2 || cell__check_keys(cell__written(e, start), entries.count);
}

static bool cell__write_object(cell__encoder e, const cell__type *type, const char *value) {
    cell__items others = {};
    if (type->others && !cell__load_items(e, value + type->others->value, &others)) return false;
    const cell__carried *carried = nullptr;
    if (type->is_carrier && e.service) memcpy(&carried, value + type->carried, sizeof carried);
    if (carried && strcmp(carried->service, e.service) != 0) carried = nullptr;
    size_t count = others.count + (carried ? carried->count : 0);
    for (size_t index = 0; index < type->count; index++) count += !cell__is_absent(&type->fields[index], value);
    cell__put_header(e.out, CELL__MAP, count);
    for (size_t index = 0; index < type->count; index++) {
        const cell__field *field = &type->fields[index];
        if (cell__is_absent(field, value)) continue;
        cell__put_text(e.out, field->name.data, field->name.length);
        if (!cell__write_field(e, field, value)) return cell__at_key(e.refusal, field->name.data, field->name.length);
    }
    if (carried) cell__append(e.out, carried->entries, carried->length);
    if (!type->others || others.count == 0) return true;
    size_t start = e.out->length;
    if (!cell__write_entries(e, type->others->type, others)) return false;
    // No further property may have the name of a declared one, present or not.
    size_t end = e.out->length;
    for (size_t index = 0; index < type->count; index++) {
        cell__put_text(e.out, type->fields[index].name.data, type->fields[index].name.length);
        cell__put_nil(e.out);
    }
    if (e.out->has_failed) return cell__lack_memory(e.refusal);
    bool are_different = cell__check_keys(cell__written(e, start), others.count + type->count);
    e.out->length = end;
    return are_different;
}

// Absent elements are left out at the end, and are nil before others.
static bool cell__write_tuple(cell__encoder e, const cell__type *type, const char *value) {
    cell__items rest = {};
    if (type->others && !cell__load_items(e, value + type->others->value, &rest)) return false;
    size_t count = type->count;
    while (rest.count == 0 && count > 0 && cell__is_absent(&type->fields[count - 1], value)) count--;
    cell__put_header(e.out, CELL__LIST, count + rest.count);
    for (size_t index = 0; index < count; index++) {
        if (!cell__write_field(e, &type->fields[index], value)) return cell__at_index(e.refusal, index);
    }
    return !type->others || cell__write_items(e, type->others->type, rest, count);
}

static bool cell__write_parts(cell__encoder e, const cell__type *type, const char *value) {
    if (!cell__check_level(e.refusal, ++e.level)) return false;
    if (type->kind == CELL__OF_OBJECT) return cell__write_object(e, type, value);
    if (type->kind == CELL__OF_TUPLE) return cell__write_tuple(e, type, value);
    if (type->kind != CELL__OF_LIST) return cell__write_map(e, type, value);
    cell__items items;
    if (!cell__load_items(e, value, &items)) return false;
    cell__put_header(e.out, CELL__LIST, items.count);
    return cell__write_items(e, type, items, 0);
}

// Loads an enum, and refuses a number that is none of its constants.
static bool cell__load_member(cell__encoder e, const char *value, size_t size, size_t count, size_t *member) {
    *member = (size_t)cell__load(value, size);
    return *member < count || cell__refuse(e.refusal, "expected a constant of its enum, found the number %zu", *member);
}

static bool cell__write_unknown(cell__encoder e, const cell_value *value) {
    size_t kind;
    if (!cell__load_member(e, (const char *)&value->kind, sizeof value->kind, CELL_MAP + 1, &kind)) return false;
    if (kind != CELL_BIGINT || value->bigint.is_negative) {
        return cell__write(e, &cell__value_types[kind], (const char *)value + offsetof(cell_value, number));
    }
    cell__put(e.out, 0xcf, value->bigint.magnitude, 8);
    return true;
}

static void cell__write_number(cell__encoder e, const cell__type *type, const char *value) {
    uint64_t bits = cell__load(value, type->size);
    bool is_signed = type->kind == CELL__OF_SIGNED;
    if (type->kind == CELL__OF_FLOAT && type->size == 4) {
        cell__put(e.out, 0xca, bits, 4);
    } else if (type->kind == CELL__OF_FLOAT) {
        cell__put_number(e.out, cell__float_token(bits, 8).number);
    } else if (type->size == 8) {
        cell__put(e.out, is_signed ? 0xd3 : 0xcf, bits, 8);
    } else {
        cell__put_number(e.out, cell__integer_token(bits, type->size, is_signed).number);
    }
}

static bool cell__write_sized(cell__encoder e, const cell__type *type, const char *value) {
    cell__items bytes;
    if (!cell__load_items(e, value, &bytes)) return false;
    if (type->kind == CELL__OF_BYTES) {
        cell__put_count(e.out, 0xc5, bytes.count, true);
        cell__append(e.out, bytes.items, bytes.count);
        return true;
    }
    cell__token text = cell__text(bytes.items, bytes.count);
    cell__put_text(e.out, text.data, text.length);
    return cell__check_text(e.refusal, &text);
}

static bool cell__write(cell__encoder e, const cell__type *type, const char *value) {
    size_t member;
    switch (type->kind) {
        case CELL__OF_UNKNOWN: return cell__write_unknown(e, (const void *)value);
        case CELL__OF_BOOLEAN: cell__put_bits(e.out, *value ? 0xc3 : 0xc2, 1); return true;
        case CELL__OF_FLOAT:
        case CELL__OF_SIGNED:
        case CELL__OF_UNSIGNED: cell__write_number(e, type, value); return true;
        case CELL__OF_BIGINT: {
            const cell_bigint *bigint = (const void *)value;
            cell__put_bigint(e.out, (cell_bigint){bigint->is_negative && bigint->magnitude > 0, bigint->magnitude});
            if (!bigint->is_negative || bigint->magnitude <= UINT64_C(1) << 63) return true;
            return cell__refuse(e.refusal, "expected a bigint of at most 64 bits, found -%" PRIu64, bigint->magnitude);
        }
        case CELL__OF_STRING:
        case CELL__OF_BYTES: return cell__write_sized(e, type, value);
        case CELL__OF_DATE: {
            cell_date date = (cell_date)cell__load(value, sizeof date);
            if (date < -CELL__DATE_MS_MAX || date > CELL__DATE_MS_MAX) {
                return cell__refuse(e.refusal,
                                    "expected a date within 100,000,000 days of 1970, found one beyond that");
            }
            cell__put_date(e.out, date);
            return true;
        }
        case CELL__OF_CONSTANT: cell__put_literal(e.out, type->literals); return true;
        case CELL__OF_ENUM:
            if (!cell__load_member(e, value, type->size, type->count, &member)) return false;
            cell__put_literal(e.out, &type->literals[member]);
            return true;
        case CELL__OF_NULLABLE: return cell__write_field(e, type->fields, value);
        case CELL__OF_UNION:
            return cell__load_member(e, value, type->choice->kind_size, type->count, &member) &&
                   cell__write_field(e, &type->fields[member], value);
        default: return cell__write_parts(e, type, value);
    }
}

// Appends a value to a buffer.
static bool cell__encode(cell__buffer *out, const cell__type *type, const void *value, const char *service,
                         cell__refusal *refusal) {
    refusal->is_out_of_memory = false;
    return cell__write((cell__encoder){out, refusal, 0, service}, type, value) &&
           (!out->has_failed || cell__lack_memory(refusal));
}

// Appends the arguments of a call. There is a pointer for each parameter, NULL where an argument is absent or null.
static bool cell__encode_arguments(cell__buffer *out, const cell__field *params, size_t count, const void *const *args,
                                   const char *service, cell__refusal *refusal) {
    cell__encoder e = {out, refusal, 0, service};
    cell__items rest = {};
    refusal->is_out_of_memory = false;
    const cell__field *spread = count > 0 && params[count - 1].flags & CELL__REST ? &params[--count] : nullptr;
    if (spread && !cell__load_items(e, args[count], &rest)) return cell__at_index(refusal, count);
    while (rest.count == 0 && count > 0 && params[count - 1].flags & CELL__OPTIONAL && !args[count - 1]) count--;
    cell__put_header(out, CELL__LIST, count + rest.count);
    for (size_t index = 0; index < count; index++) {
        if (!cell__write_or_nil(e, &params[index], args[index])) return cell__at_index(refusal, index);
    }
    return (!spread || cell__write_items(e, spread->type, rest, count)) &&
           (!out->has_failed || cell__lack_memory(refusal));
}
