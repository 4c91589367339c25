// Reads JSON that `cell_mcu__skip` has accepted into a C value, by the value's table.
//
// A part that is too long does not end the reading: a later part may show that the value is another variant of a union.
#pragma once

#include "scalars.h"

/** With `is_exact`, a property that the type does not declare is an error. Otherwise it is ignored. */
static cell_mcu_code cell_mcu__decode(const char *at, const cell_mcu__type *type, uint8_t *value, bool is_exact);

static cell_mcu_code cell_mcu__worse(cell_mcu_code one, cell_mcu_code other) {
    return one == CELL_MCU_BAD_ANSWER || other == CELL_MCU_OK ? one : other;
}

static cell_mcu_code cell_mcu__read_list(const char *at, const cell_mcu__type *type, uint8_t *value, bool is_exact) {
    const bool is_record = type->kind == CELL_MCU__RECORD;
    const cell_mcu__type *items = type->fields->type;
    cell_mcu_code code = CELL_MCU_OK;
    size_t count = 0;
    if (*at != (is_record ? '{' : '[')) return CELL_MCU_BAD_ANSWER;
    for (at = cell_mcu__first(at); at && count < type->count; at = cell_mcu__following(at, is_record)) {
        uint8_t *item = value + type->fields->offset + count++ * type->size;
        code = cell_mcu__worse(code, cell_mcu__decode(at, is_record ? items->fields[0].type : items, item, is_exact));
        if (!is_record) continue;
        item += items->fields[1].offset;
        code = cell_mcu__worse(code, cell_mcu__decode(cell_mcu__skip_name(at), items->fields[1].type, item, is_exact));
    }
    cell_mcu__store(value, sizeof(size_t), count);
    return at ? cell_mcu__worse(code, CELL_MCU_TOO_LONG) : code;
}

static cell_mcu_code cell_mcu__read_fields(const char *at, const cell_mcu__type *type, uint8_t *value, bool is_exact) {
    const bool is_object = type->kind == CELL_MCU__OBJECT;
    cell_mcu_code code = CELL_MCU_OK;
    if (*at != (is_object ? '{' : '[')) return CELL_MCU_BAD_ANSWER;
    // This moves on by one member for each field that is found, so it ends as NULL unless there are other members.
    const char *member = cell_mcu__first(at);
    for (size_t i = 0; i < type->count && code != CELL_MCU_BAD_ANSWER; i++) {
        const cell_mcu__field *field = &type->fields[i];
        const char *found = is_object ? cell_mcu__property(at, field->json) : member;
        if (found && member) member = cell_mcu__following(member, is_object);
        if (field->flag) {
            const bool is_present = found && (*found != 'n' || field->type->kind == CELL_MCU__NULLABLE);
            value[field->flag - 1] = is_present;
            if (!is_present) continue;
        }
        // The gateway leaves out a property whose value is undefined.
        if (!found) found = "null";
        code = cell_mcu__worse(code, cell_mcu__decode(found, field->type, value + field->offset, is_exact));
    }
    return member && (is_exact || !is_object) ? CELL_MCU_BAD_ANSWER : code;
}

/** Takes the first variant that declares all of the value's properties, or else the first that accepts the value. */
static cell_mcu_code cell_mcu__read_union(const char *at, const cell_mcu__type *type, uint8_t *value, bool is_exact) {
    for (int round = 0; round < (is_exact ? 1 : 2); round++) {
        for (size_t i = 0; i < type->count; i++) {
            const cell_mcu__field *variant = &type->fields[i];
            const cell_mcu_code code = cell_mcu__decode(at, variant->type, value + variant->offset, round == 0);
            cell_mcu__store(value, type->size, i);
            if (code != CELL_MCU_BAD_ANSWER) return code;
        }
    }
    return CELL_MCU_BAD_ANSWER;
}

static cell_mcu_code cell_mcu__decode(const char *at, const cell_mcu__type *type, uint8_t *value, bool is_exact) {
    switch (type->kind) {
        case CELL_MCU__ENUM:
            for (size_t i = 0; i < type->count; i++) {
                const char *end = cell_mcu__after(at, type->fields[i].json);
                if (!end || end != cell_mcu__skip_scalar(at)) continue;
                cell_mcu__store(value, type->size, i);
                return CELL_MCU_OK;
            }
            return CELL_MCU_BAD_ANSWER;
        case CELL_MCU__FLOAT: return cell_mcu__read_float(at, type->size, value);
        case CELL_MCU__DATE: return cell_mcu__read_date(at, value);
        case CELL_MCU__STRING: return cell_mcu__read_string(at, value, type->count);
        case CELL_MCU__BYTES: return cell_mcu__read_bytes(at, type, value);
        case CELL_MCU__LIST:
        case CELL_MCU__RECORD: return cell_mcu__read_list(at, type, value, is_exact);
        case CELL_MCU__NULLABLE:
            *value = *at != 'n';
            return *value ? cell_mcu__decode(at, type->fields->type, value + type->fields->offset, is_exact)
                          : CELL_MCU_OK;
        case CELL_MCU__OBJECT:
        case CELL_MCU__TUPLE: return cell_mcu__read_fields(at, type, value, is_exact);
        case CELL_MCU__UNION: return cell_mcu__read_union(at, type, value, is_exact);
        default: return cell_mcu__read_integer(at, type, value);
    }
}
