// Reads a message into a C value as its type says. All memory of the value is one arena.
#pragma once

#include "variants.h"

// Elements and entries of one message. One byte may become a much larger value.
#define CELL__ELEMENTS_MAX (2 << 20)
// Failed tries of variants in one message, beside one per byte. Tries nest, so they could take forever.
#define CELL__TRIES_MAX 65536
// Properties of one object, as the schema allows them.
#define CELL__PROPERTIES_MAX 4096
// Up to here a double holds every integer.
#define CELL__SAFE_INTEGER_MAX (UINT64_C(1) << 53)

typedef struct cell__decoder {
    cell__reader r;
    cell__arena arena;
    size_t elements_left, tries_left;
    int level;
    // The sender, or NULL for a message of the protocol itself.
    const char *service;
} cell__decoder;

// `value` is zeroed.
static bool cell__read(cell__decoder *d, const cell__type *type, char *value);

static bool cell__takes_nil(const cell__type *type) {
    return type->kind == CELL__OF_UNKNOWN || (type->kind == CELL__OF_CONSTANT && type->literals->row == CELL__NIL);
}

static bool cell__read_field(cell__decoder *d, const cell__field *field, char *owner) {
    bool is_pointer = field->flags & CELL__POINTER, has_flags = field->flags & (CELL__OPTIONAL | CELL__NULLABLE);
    if (has_flags && !cell__takes_nil(field->type) && cell__take_nil(&d->r)) {
        if (cell__is_both(field)) owner[field->is_null] = true;
        if (cell__is_both(field) && !is_pointer) owner[field->has] = true;
        return true;
    }
    char *value = owner + field->value;
    if (is_pointer) {
        value = cell__allocate(&d->arena, 1, field->type->size);
        if (!value) return cell__lack_memory(d->r.refusal);
        memcpy(owner + field->value, &value, sizeof value);
    } else if (has_flags) {
        owner[field->has] = true;
    }
    return cell__read(d, field->type, value);
}

// Whether a list of this type takes so little memory that it does not count towards the limit of elements.
static bool cell__is_small(const cell__type *type) {
    if (type->kind == CELL__OF_NULLABLE) return cell__is_small(type->fields->type);
    return type->size <= sizeof(double) && type->kind != CELL__OF_OBJECT && type->kind != CELL__OF_TUPLE;
}

// Makes room for the items of a list or the entries of a map.
static char *cell__make_items(cell__decoder *d, const cell__type *type, size_t count, char *value) {
    size_t counted = type->kind == CELL__OF_LIST && cell__is_small(type->fields->type) ? 0 : count;
    if (counted > d->elements_left) {
        cell__refuse(d->r.refusal, "expected at most %d elements in one message, found more", CELL__ELEMENTS_MAX);
        return nullptr;
    }
    d->elements_left -= counted;
    char *items = cell__allocate(&d->arena, count, type->item_size);
    if (!items) cell__lack_memory(d->r.refusal);
    memcpy(value, &(cell__items){items, count}, sizeof(cell__items));
    return items;
}

// Reads the elements of a list from the index `first` on.
static bool cell__read_items(cell__decoder *d, const cell__type *list, size_t first, size_t count, char *value) {
    char *item = cell__make_items(d, list, count - first, value);
    for (size_t index = first; item && index < count; index++, item += list->item_size) {
        if (!cell__read(d, list->fields->type, item)) return cell__at_index(d->r.refusal, index);
    }
    return item != nullptr;
}

static bool cell__read_entry(cell__decoder *d, const cell__type *map, char *entry) {
    cell__token key;
    if (!cell__peek_token(d->r, &key) || !cell__read_field(d, &map->fields[0], entry)) return false;
    if (map->kind == CELL__OF_RECORD && !cell__check_key(d->r.refusal, &key)) return false;
    return cell__read_field(d, &map->fields[1], entry) || cell__at_entry(d->r.refusal, &key);
}

static bool cell__read_map(cell__decoder *d, const cell__type *map, size_t count, char *value) {
    cell__reader start = d->r;
    char *entries = cell__make_items(d, map, count, value);
    for (size_t index = 0; entries && index < count; index++) {
        if (!cell__read_entry(d, map, entries + index * map->item_size)) return false;
    }
    return entries && cell__check_keys(start, count);
}

// The index of a property, or the number of all. The search begins behind the last one, where it mostly ends.
static size_t cell__find_field(const cell__type *type, const cell__token *key, size_t start) {
    for (size_t step = 0; step < type->count; step++) {
        size_t index = (start + step) % type->count;
        if (cell__is_text(key, type->fields[index].name.data, type->fields[index].name.length)) return index;
    }
    return type->count;
}

// Copies the undeclared ones of an object's entries, which begin at `r` and have `length` bytes in all.
static bool cell__carry(cell__decoder *d, const cell__type *type, cell__reader r, size_t length, char *value) {
    cell__carried *carried = cell__allocate(&d->arena, 1, sizeof *carried + length);
    const char *service = cell__copy(&d->arena, d->service, strlen(d->service));
    if (!carried || !service) return cell__lack_memory(r.refusal);
    carried->service = service;
    while (carried->length < length) {
        const uint8_t *entry = r.at;
        cell__token key;
        if (!cell__read_token(&r, &key) || !cell__skip(&r, 1)) return false;
        if (cell__find_field(type, &key, 0) < type->count) continue;
        memcpy(carried->entries + carried->length, entry, (size_t)(r.at - entry));
        carried->length += (size_t)(r.at - entry);
        carried->count++;
    }
    memcpy(value + type->carried, &carried, sizeof carried);
    return true;
}

static bool cell__read_object(cell__decoder *d, const cell__type *type, size_t count, char *value) {
    cell__refusal *refusal = d->r.refusal;
    cell__reader start = d->r;
    uint8_t seen[CELL__PROPERTIES_MAX / 8];
    memset(seen, 0, (type->count + 7) / 8);
    const cell__type *map = type->others ? type->others->type : nullptr;
    char *others = map ? cell__make_items(d, map, count, value + type->others->value) : nullptr;
    if (map && !others) return false;
    size_t other_count = 0, skipped = 0;
    for (size_t left = count, next = 0; left > 0; left--) {
        cell__reader entry = d->r;
        cell__token key;
        if (!cell__read_token(&d->r, &key)) return false;
        if (key.row != CELL__TEXT) return cell__mismatch(refusal, "a string as key", &key);
        size_t index = cell__find_field(type, &key, next);
        if (index < type->count) {
            if (seen[index / 8] >> index % 8 & 1) return cell__duplicate_key(refusal, &key);
            seen[index / 8] |= (uint8_t)(1 << index % 8);
            next = index + 1;
            if (!cell__read_field(d, &type->fields[index], value)) return cell__at_entry(refusal, &key);
        } else if (map) {
            d->r = entry;
            if (!cell__read_entry(d, map, others + other_count++ * map->item_size)) return false;
        } else if (!cell__check_key(refusal, &key) || !cell__skip(&d->r, 1)) {
            return false;
        } else {
            skipped += entry.left - d->r.left;
        }
    }
    for (size_t index = 0; index < type->count; index++) {
        const cell__field *field = &type->fields[index];
        if (field->flags & CELL__OPTIONAL || seen[index / 8] >> index % 8 & 1) continue;
        cell__missing(refusal, field->type->text);
        return cell__at_key(refusal, field->name.data, field->name.length);
    }
    if (skipped > 0 && type->is_carrier && d->service) return cell__carry(d, type, start, skipped, value);
    if (map) memcpy(value + type->others->value, &(cell__items){others, other_count}, sizeof(cell__items));
    return other_count < 2 || cell__check_keys(start, count);
}

static bool cell__read_tuple(cell__decoder *d, const cell__type *type, size_t count, char *value) {
    for (size_t index = 0; index < type->count; index++) {
        const cell__field *field = &type->fields[index];
        bool is_read = index < count ? cell__read_field(d, field, value)
                                     : field->flags & CELL__OPTIONAL || cell__missing(d->r.refusal, field->type->text);
        if (!is_read) return cell__at_index(d->r.refusal, index);
    }
    if (count <= type->count) return true;
    if (type->others) return cell__read_items(d, type->others->type, type->count, count, value + type->others->value);
    return cell__refuse(d->r.refusal, "expected at most %zu elements, found %zu", type->count, count);
}

static bool cell__read_parts(cell__decoder *d, const cell__type *type, const cell__token *header, char *value) {
    bool is_list = type->kind == CELL__OF_LIST || type->kind == CELL__OF_TUPLE, is_read;
    if (header->row != (is_list ? CELL__LIST : CELL__MAP)) return cell__mismatch(d->r.refusal, type->text, header);
    if (!cell__check_level(d->r.refusal, d->level + 1)) return false;
    d->level++;
    switch (type->kind) {
        case CELL__OF_LIST: is_read = cell__read_items(d, type, 0, header->length, value); break;
        case CELL__OF_TUPLE: is_read = cell__read_tuple(d, type, header->length, value); break;
        case CELL__OF_OBJECT: is_read = cell__read_object(d, type, header->length, value); break;
        default: is_read = cell__read_map(d, type, header->length, value);
    }
    d->level--;
    return is_read;
}

// The first variant that reads the value is the one. If none does, the refusal of the first counts.
static bool cell__read_union(cell__decoder *d, const cell__type *type, char *value) {
    cell__reader start = d->r;
    cell__token first;
    cell__candidates candidates;
    if (!cell__peek_token(start, &first) || !cell__find_candidates(start, type->choice, &first, &candidates))
        return false;
    bool has_parts = first.row == CELL__LIST || first.row == CELL__MAP;
    size_t count = candidates.variants.count, elements_left = d->elements_left;
    cell__mark mark = cell__mark_of(&d->arena);
    cell__refusal first_refusal;
    for (size_t index = 0; index < count; index++) {
        uint16_t variant = candidates.variants.indexes[index];
        cell__store(value, type->choice->kind_size, variant);
        if (cell__read_field(d, &type->fields[variant], value)) return true;
        if (count == 1 || start.refusal->is_out_of_memory) return false;
        if (has_parts && d->tries_left == 0)
            return cell__mismatch(start.refusal, "a value whose variant is found in fewer tries", &first);
        if (index == 0) first_refusal = *start.refusal;
        if (has_parts && index == count - 1) {
            *start.refusal = first_refusal;
            return false;
        }
        d->tries_left -= has_parts;
        d->r = start;
        d->elements_left = elements_left;
        cell__go_back(&d->arena, &mark);
        memset(value, 0, type->size);
    }
    return cell__mismatch(start.refusal, type->text, &first);
}

static bool cell__read_unknown(cell__decoder *d, cell_value *value) {
    static const cell_kind kinds[] = {CELL_NULL,   CELL_NULL,  CELL_BOOLEAN, CELL_BOOLEAN, CELL_NUMBER, CELL_NUMBER,
                                      CELL_STRING, CELL_BYTES, CELL_DATE,    CELL_ARRAY,   CELL_MAP,    CELL_NULL};
    cell__token first;
    if (!cell__peek_token(d->r, &first)) return false;
    value->kind = first.integer.magnitude > CELL__SAFE_INTEGER_MAX ? CELL_BIGINT : kinds[first.row];
    return cell__read(d, &cell__value_types[value->kind], (char *)value + offsetof(cell_value, number));
}

static bool cell__store_float(size_t size, const cell__token *token, char *value) {
    // From here on a number is nearer to infinity than to the greatest float.
    const double single_max = 0x1.ffffffp127, number = token->number;
    if (size == sizeof number) return memcpy(value, &number, size) && token->is_number;
    if (!token->is_number || (isfinite(number) && (number >= single_max || number <= -single_max))) return false;
    return memcpy(value, &(float){(float)number}, sizeof(float));
}

// An integer of at most 32 bits may come as a float.
static bool cell__store_integer(const cell__type *type, const cell__token *token, char *value) {
    cell_bigint integer = token->integer;
    if (!token->is_integer) {
        double number = token->number, magnitude = number < 0 ? -number : number;
        if (type->size == 8 || !token->is_number || !(magnitude <= UINT32_MAX)) return false;
        integer = (cell_bigint){number < 0, (uint64_t)magnitude};
        if ((double)integer.magnitude != magnitude) return false;
    }
    bool is_signed = type->kind == CELL__OF_SIGNED;
    uint64_t greatest = UINT64_MAX >> (64 - 8 * type->size) >> is_signed;
    cell__store(value, type->size, integer.is_negative ? 0 - integer.magnitude : integer.magnitude);
    return integer.is_negative ? is_signed && integer.magnitude <= greatest + 1 : integer.magnitude <= greatest;
}

// Of `1 | 1n`, an integer of 64 bits is the bigint.
static bool cell__store_member(const cell__type *type, const cell__token *token, char *value) {
    bool is_found = false;
    for (size_t index = 0; index < type->count; index++) {
        if (!cell__matches(&type->literals[index], token)) continue;
        is_found = true;
        cell__store(value, type->size, index);
        if (type->literals[index].row == token->row) break;
    }
    return is_found;
}

static bool cell__store_sized(cell__decoder *d, const cell__token *token, char *value) {
    if (token->row == CELL__TEXT && !cell__check_text(d->r.refusal, token)) return false;
    cell__items copy = {cell__copy(&d->arena, token->data, token->length), token->length};
    memcpy(value, &copy, sizeof copy);
    return copy.items || cell__lack_memory(d->r.refusal);
}

static bool cell__read(cell__decoder *d, const cell__type *type, char *value) {
    if (type->kind == CELL__OF_UNKNOWN) return cell__read_unknown(d, (void *)value);
    if (type->kind == CELL__OF_NULLABLE) return cell__read_field(d, type->fields, value);
    if (type->kind == CELL__OF_UNION) return cell__read_union(d, type, value);
    cell__token token;
    if (!cell__read_token(&d->r, &token)) return false;
    bool fits = false;
    switch (type->kind) {
        case CELL__OF_BOOLEAN:
            fits = token.row == CELL__FALSE || token.row == CELL__TRUE;
            *value = token.row == CELL__TRUE;
            break;
        case CELL__OF_FLOAT: fits = cell__store_float(type->size, &token, value); break;
        case CELL__OF_SIGNED:
        case CELL__OF_UNSIGNED: fits = cell__store_integer(type, &token, value); break;
        case CELL__OF_BIGINT:
            fits = token.is_integer;
            memcpy(value, &token.integer, sizeof token.integer);
            break;
        case CELL__OF_DATE:
            fits = token.row == CELL__TIMESTAMP;
            memcpy(value, &token.date, sizeof token.date);
            break;
        case CELL__OF_STRING:
        case CELL__OF_BYTES:
            if (token.row != (type->kind == CELL__OF_STRING ? CELL__TEXT : CELL__BINARY)) break;
            return cell__store_sized(d, &token, value);
        case CELL__OF_CONSTANT:
        case CELL__OF_ENUM: fits = cell__store_member(type, &token, value); break;
        default: return cell__read_parts(d, type, &token, value);
    }
    return fits || cell__mismatch(d->r.refusal, type->text, &token);
}

// Reads a message that is one value. Returns it for `cell_free`, or NULL with a refusal.
static void *cell__decode(const uint8_t *message, size_t length, const cell__type *type, const char *service,
                          cell__refusal *refusal) {
    cell__decoder d = {{message, length, refusal},
                       .elements_left = CELL__ELEMENTS_MAX,
                       .tries_left = CELL__TRIES_MAX + length,
                       .service = service};
    refusal->is_out_of_memory = false;
    char *value = cell__allocate(&d.arena, 1, type->size);
    if (value ? cell__read(&d, type, value) : cell__lack_memory(refusal)) {
        if (d.r.left == 0) return value;
        cell__refuse(refusal, "expected the message to end here, found %zu more bytes", d.r.left);
    }
    cell_free(value);
    return nullptr;
}
