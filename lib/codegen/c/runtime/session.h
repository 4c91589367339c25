// The state of one connection, without I/O: frames come in and go out (sections 4, 5 and 7 of the protocol).
#pragma once

#include "frame.h"
#include "writer.h"

// The credit with which each direction of a stream starts.
#define CELL__WINDOW_BYTES 262144

// A result or an item.
typedef struct cell__message {
    struct cell__message *next;
    size_t length;
    uint8_t data[];
} cell__message;

// One attempt of a call.
typedef struct cell__exchange {
    // The next open one of its session.
    struct cell__exchange *next;
    uint32_t call_id;
    bool has_result_stream, is_open, wants_items;
    // What the caller has not taken. Only the credit bounds it.
    cell__message *first, *last;
    cell_error *error;
    // The value of the session's `queued_bytes` behind the request.
    uint64_t request_end;
    // `taken_bytes` are those that the caller has taken and the server has not got back as credit.
    int64_t own_credit, server_credit, taken_bytes;
} cell__exchange;

typedef struct cell__session {
    const char *service;
    cell__exchange *open;
    size_t open_count;
    uint32_t last_call_id;
    bool has_wrapped;
    // Why no further call is sent; NULL while calls are.
    cell_error *ending;
    bool has_goaway;
    uint32_t last_accepted;
    cell__buffer outbox;
    uint64_t queued_bytes, written_bytes;
} cell__session;

// The header's length is that of the whole payload, of which `bytes` are the beginning.
static void cell__send(cell__session *session, cell__header header, const void *bytes, size_t count) {
    cell__put_frame_header(&session->outbox, header);
    cell__append(&session->outbox, bytes, count);
    session->queued_bytes += CELL__HEADER_BYTES + header.length;
}

static void cell__send_frame(cell__session *session, uint8_t kind, uint32_t call_id, const cell__buffer *payload) {
    cell__header header = {payload ? payload->length : 0, kind, .call_id = call_id};
    session->outbox.has_failed |= payload && payload->has_failed;
    cell__send(session, header, payload ? payload->data : nullptr, header.length);
}

// The place that points to an open call, or to NULL.
static cell__exchange **cell__find_open(cell__session *session, uint32_t call_id) {
    cell__exchange **place = &session->open;
    while (*place && (*place)->call_id != call_id) place = &(*place)->next;
    return place;
}

// Sends a request.
static void cell__open(cell__session *session, cell__exchange *exchange, cell__header request, cell_bytes metadata,
                       cell_bytes args) {
    do {
        session->has_wrapped |= ++session->last_call_id == 0;
    } while (session->has_wrapped && (session->last_call_id == 0 || *cell__find_open(session, session->last_call_id)));
    request.call_id = session->last_call_id;
    request.length = metadata.length + args.length;
    request.flags = metadata.length > 0 ? CELL__FLAG_METADATA : 0;
    cell__send(session, request, metadata.data, metadata.length);
    cell__append(&session->outbox, args.data, args.length);
    exchange->next = session->open;
    exchange->call_id = request.call_id;
    exchange->is_open = exchange->wants_items = true;
    exchange->request_end = session->queued_bytes;
    exchange->own_credit = exchange->server_credit = CELL__WINDOW_BYTES;
    session->open = exchange;
    session->open_count++;
}

// Ends an open call, with an error or NULL.
static void cell__finish(cell__session *session, cell__exchange *exchange, cell_error *error) {
    *cell__find_open(session, exchange->call_id) = exchange->next;
    session->open_count--;
    exchange->is_open = exchange->wants_items = false;
    exchange->error = error;
}

// Ends an open call from this side, and tells the server.
static void cell__cancel(cell__session *session, cell__exchange *exchange, cell_error *error) {
    cell__finish(session, exchange, error);
    cell__send_frame(session, CELL__CANCEL, exchange->call_id, nullptr);
}

// The oldest message of a call, for `free`; NULL if it has none.
static cell__message *cell__take(cell__session *session, cell__exchange *exchange) {
    cell__message *message = exchange->first;
    if (!message) return nullptr;
    exchange->first = message->next;
    exchange->taken_bytes += CELL__HEADER_BYTES + (int64_t)message->length;
    if (exchange->is_open && exchange->taken_bytes >= CELL__WINDOW_BYTES / 2) {
        cell__buffer credit = {};
        cell__put_number(&credit, (double)exchange->taken_bytes);
        cell__send_frame(session, CELL__CREDIT, exchange->call_id, &credit);
        free(credit.data);
        exchange->server_credit += exchange->taken_bytes;
        exchange->taken_bytes = 0;
    }
    return message;
}

// Sends an item of a stream parameter, or with NULL its end.
static void cell__send_item(cell__session *session, cell__exchange *exchange, const cell__buffer *item) {
    if (!exchange->wants_items) return;
    exchange->wants_items = item != nullptr;
    if (item) exchange->own_credit -= CELL__HEADER_BYTES + (int64_t)item->length;
    cell__send_frame(session, item ? CELL__ITEM : CELL__END, exchange->call_id, item);
}

// A copy of the reason why a session takes no calls.
static cell_error *cell__ending_of(const cell__session *session) {
    cell_error *error = cell__fail(session->ending->code, "%s", session->ending->message);
    if (error != CELL__NO_MEMORY) error->retryable = session->ending->retryable;
    return error;
}

// Fails every open call of a connection that has ended.
static void cell__fail_open_calls(cell__session *session) {
    while (session->open) {
        uint32_t beyond = session->open->call_id - session->last_accepted;
        bool is_refused = session->has_goaway && beyond > 0 && beyond <= INT32_MAX;
        bool has_arrived = !is_refused && session->open->request_end <= session->written_bytes;
        cell__finish(session, session->open, cell__set_started(cell__ending_of(session), has_arrived));
    }
}

static void cell__receive_goaway(cell__session *session, const cell__header *header, const uint8_t *payload) {
    cell_value *fields;
    cell_error *failure = cell__decode_unknown(payload, header->length, &fields);
    const char *reason = cell__text_in(fields, "reason"), *message = cell__text_in(fields, "message");
    cell_code code = failure ? CELL_UNAVAILABLE : CELL_INTERNAL;
    if (reason && (!strcmp(reason, "draining") || !strcmp(reason, "idle") || !strcmp(reason, "done")))
        code = CELL_UNAVAILABLE;
    if (reason && !strcmp(reason, "limit")) code = CELL_RESOURCE_EXHAUSTED;
    if (reason && !strcmp(reason, "permission")) code = CELL_PERMISSION_DENIED;
    cell_free(session->ending);
    session->ending = cell__fail(code, "%s ended the connection: %s", session->service, message ? message : "");
    if (code == CELL_RESOURCE_EXHAUSTED && session->ending != CELL__NO_MEMORY) session->ending->retryable = true;
    session->has_goaway = true;
    session->last_accepted = header->call_id;
    cell_free(fields);
}

static bool cell__receive_credit(cell__exchange *exchange, const uint8_t *payload, size_t length) {
    static const cell__type count = {CELL__OF_UNSIGNED, sizeof(uint64_t), .text = "a count"};
    cell__refusal refusal;
    cell__reader r = {payload, length, &refusal};
    cell__token token;
    uint64_t bytes = 0;
    if (!cell__read_token(&r, &token) || r.left > 0 || !cell__store_integer(&count, &token, (char *)&bytes))
        return false;
    exchange->own_credit =
        cell__sooner(exchange->own_credit + (int64_t)(bytes < UINT32_MAX ? bytes : UINT32_MAX), INT64_MAX / 2);
    return true;
}

static bool cell__enqueue(cell__exchange *exchange, const uint8_t *payload, size_t length) {
    cell__message *message = malloc(sizeof *message + length);
    if (!message) return false;
    message->next = nullptr;
    message->length = length;
    memcpy(message->data, payload, length);
    *(exchange->first ? &exchange->last->next : &exchange->first) = message;
    exchange->last = message;
    exchange->server_credit -= CELL__HEADER_BYTES + (int64_t)length;
    return true;
}

// Takes in a frame of the server; `payload` is NULL if it is too long. Returns the violation that it is, or NULL.
static const char *cell__receive(cell__session *session, cell__header header, const uint8_t *payload) {
    uint8_t kind = header.kind;
    if (kind == CELL__PING)
        cell__send(session, (cell__header){0, CELL__PONG, 0, 0, header.call_id, header.last8}, nullptr, 0);
    if (kind == CELL__GOAWAY) cell__receive_goaway(session, &header, payload);
    if (kind >= CELL__PING) return nullptr;
    cell__exchange *exchange = *cell__find_open(session, header.call_id);
    if (!exchange) {
        bool was_made = session->has_wrapped || (header.call_id > 0 && header.call_id <= session->last_call_id);
        return was_made ? nullptr : "a frame for a call that was never made";
    }
    if (!payload) {
        cell__cancel(session, exchange, cell__too_large("the answer", header.length, CELL__MESSAGE_BYTES_MAX));
    } else if (kind == CELL__CREDIT) {
        if (!cell__receive_credit(exchange, payload, header.length)) return "a credit that is no count";
    } else if (kind == CELL__CANCEL) {
        exchange->wants_items = false;
    } else if (kind == CELL__ERROR) {
        cell__finish(session, exchange, cell__error_of(payload, header.length));
    } else if ((kind == CELL__RESPONSE) == exchange->has_result_stream) {
        return "an answer of another form than the result of its call";
    } else if (kind == CELL__ITEM && exchange->server_credit <= 0) {
        return "an item without credit";
    } else if (kind != CELL__END && !cell__enqueue(exchange, payload, header.length)) {
        cell__cancel(session, exchange, CELL__NO_MEMORY);
    } else if (kind != CELL__ITEM || header.flags & CELL__FLAG_LAST) {
        cell__finish(session, exchange, nullptr);
    }
    return nullptr;
}
