// Finds the variants of a union that are worth a try for a value.
#pragma once

#include "reader.h"
#include "type.h"

// Only a common tag tells more variants apart than this, and its one test leaves one of them.
#define CELL__CANDIDATES_MAX 256

typedef struct cell__candidates {
    cell__variants variants;
    uint16_t room[CELL__CANDIDATES_MAX];
} cell__candidates;

static cell__row cell__row_of(const cell__token *token) {
    return token->row == CELL__EXTENSION ? CELL__TIMESTAMP : token->row;
}

// The beginning of what the list or map at a reader has at the place of a test.
static bool cell__find_place(cell__reader r, const cell__test *test, cell__token *found) {
    cell__token container, key;
    *found = (cell__token){.row = CELL__ABSENT};
    if (!cell__read_token(&r, &container)) return false;
    if (container.row == CELL__LIST) {
        return test->index >= container.length || (cell__skip(&r, test->index) && cell__read_token(&r, found));
    }
    for (size_t index = 0; index < container.length; index++) {
        if (!cell__peek_token(r, &key) || !cell__skip(&r, 1)) return false;
        if (cell__is_text(&key, test->key.data, test->key.length)) return cell__read_token(&r, found);
        if (!cell__skip(&r, 1)) return false;
    }
    return true;
}

static const cell__outcome *cell__outcome_of(const cell__test *test, const cell__token *found) {
    const cell__outcome *by_row = &test->rows[cell__row_of(found)];
    // An integer of 64 bits is a bigint, unless no variant can have one here.
    if (found->row == CELL__WIDE && by_row->possible.count > 0) return by_row;
    for (size_t index = 0; index < test->case_count; index++) {
        if (cell__matches(&test->cases[index].literal, found)) return &test->cases[index].outcome;
    }
    return by_row;
}

// Keeps the candidates that are among the others. Both ascend.
static void cell__narrow(cell__candidates *candidates, cell__variants others) {
    cell__variants own = candidates->variants;
    size_t count = 0;
    for (size_t at = 0, other = 0; at < own.count && count < CELL__CANDIDATES_MAX; at++) {
        while (other < others.count && others.indexes[other] < own.indexes[at]) other++;
        if (other < others.count && others.indexes[other] == own.indexes[at])
            candidates->room[count++] = own.indexes[at];
    }
    candidates->variants = (cell__variants){candidates->room, count};
}

// `first` is the token at the reader.
static bool cell__find_candidates(cell__reader r, const cell__choice *choice, const cell__token *first,
                                  cell__candidates *possible) {
    cell__candidates kept;
    kept.variants = possible->variants = choice->by_row[cell__row_of(first)];
    for (size_t index = 0; index < choice->test_count && possible->variants.count > 1; index++) {
        const cell__test *test = &choice->tests[index];
        cell__token found;
        if (test->container != first->row) continue;
        if (!cell__find_place(r, test, &found)) return false;
        const cell__outcome *outcome = cell__outcome_of(test, &found);
        cell__narrow(possible, outcome->possible);
        cell__narrow(&kept, outcome->possible);
        cell__narrow(&kept, outcome->keeping);
        if (possible->variants.count > 0) continue;
        if (found.row == CELL__ABSENT) {
            cell__missing(r.refusal, test->expected);
        } else {
            cell__mismatch(r.refusal, test->expected, &found);
        }
        return first->row == CELL__LIST ? cell__at_index(r.refusal, test->index)
                                        : cell__at_key(r.refusal, test->key.data, test->key.length);
    }
    if (kept.variants.count > 0 && kept.variants.count < possible->variants.count)
        cell__narrow(possible, kept.variants);
    return true;
}
