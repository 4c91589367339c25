// Calls on one connection: requests, hello and negotiation (sections 4 and 8). Every function needs the mutex held.
#pragma once

#include "pool.h"

#define CELL__PROTOCOL_VERSION 1
#define CELL__METHOD_HELLO 0xffff
#define CELL__METHOD_NEGOTIATE 0xfffd

// A method, as the generator describes it.
typedef struct cell__method {
    const char *name;
    // At a server of the same species.
    uint16_t index;
    uint64_t gene;
    bool is_idempotent, has_result_stream;
    const cell__field *params;
    size_t param_count;
    // Of the result or one item of it, and of one item of the stream parameter.
    const cell__type *result, *upload;
    // The user gets the result itself instead of a pointer: it has no memory of its own.
    bool is_result_copied;
    // The beginning of the payload of `negotiate`.
    cell_bytes signature;
} cell__method;

// On whose behalf, and until when, a thread waits.
typedef struct cell__caller {
    cell__handle *handle;
    cell__pool *pool;
    int64_t deadline;
} cell__caller;

static cell__caller cell__caller_of(cell__handle *handle) {
    int64_t deadline = handle->timeout_ms > 0 ? cell__now() + handle->timeout_ms * CELL__MS : CELL__NEVER;
    return (cell__caller){handle, handle->pool, deadline};
}

// Why a caller must stop waiting; NULL if it may go on.
static cell_error *cell__interruption(const cell__caller *caller) {
    if (caller->pool->is_closed) return cell__closed(caller->pool);
    if (caller->handle->is_cancelled) return cell__fail(CELL_CANCELLED, "the call was cancelled");
    if (caller->deadline == CELL__NEVER || cell__now() < caller->deadline) return nullptr;
    return cell__fail(CELL_DEADLINE_EXCEEDED, "%s did not answer within %" PRIu32 " ms", caller->pool->name,
                      caller->handle->timeout_ms);
}

// Sends a request as soon as the connection has room for a further call. The exchange is zeroed.
static cell_error *cell__request(const cell__caller *caller, cell__connection *connection, cell__exchange *exchange,
                                 cell__header request, cell_bytes args) {
    cell__session *session = &connection->link.session;
    for (;; cell__wait(&connection->link, caller->deadline)) {
        cell_error *error = cell__interruption(caller);
        if (error || session->ending) return error ? error : cell__ending_of(session);
        if (session->open_count < connection->calls_max) break;
    }
    // {"deadline": an integer of 32 bits}
    uint8_t deadline[15] = "\x81\xa8"
                           "deadline\xce";
    cell_bytes metadata = {deadline, 0};
    if (caller->deadline != CELL__NEVER && request.method != CELL__METHOD_HELLO &&
        request.method != CELL__METHOD_NEGOTIATE) {
        int64_t left_ms = cell__ms_until(caller->deadline);
        if (left_ms == 0) left_ms = 1;
        for (int index = 0; index < 4; index++) deadline[14 - index] = (uint8_t)(left_ms >> 8 * index);
        metadata.length = sizeof deadline;
    }
    if (metadata.length + args.length > connection->message_bytes_max) {
        return cell__too_large("the arguments", metadata.length + args.length, connection->message_bytes_max);
    }
    request.kind = CELL__REQUEST;
    cell__open(session, exchange, request, metadata, args);
    cell__flush(&connection->link);
    return nullptr;
}

// Cancels an exchange if it is open, and frees what it holds.
static void cell__forget(cell__connection *connection, cell__exchange *exchange) {
    if (exchange->is_open) {
        cell__cancel(&connection->link.session, exchange, nullptr);
        cell__flush(&connection->link);
        cell__notify(&connection->link);
    }
    while (exchange->first) free(cell__take(&connection->link.session, exchange));
    cell_free(exchange->error);
    *exchange = (cell__exchange){};
}

// Whether a caller has something to take, or nothing to wait for any more.
static bool cell__is_ready(const cell__exchange *exchange) {
    return exchange->first || !exchange->is_open;
}

// Takes the next message of an exchange that is ready; NULL at the end, or with its error.
static cell_error *cell__collect(cell__connection *connection, cell__exchange *exchange, cell__message **message) {
    *message = cell__take(&connection->link.session, exchange);
    cell__flush(&connection->link);
    cell_error *error = *message ? nullptr : exchange->error;
    if (error) exchange->error = nullptr;
    return error;
}

// Makes a call of the runtime's own, whose answer is a value without a type.
static cell_error *cell__ask(const cell__caller *caller, cell__connection *connection, cell__header request,
                             const cell__buffer *args, cell_value **answer) {
    cell__exchange exchange = {};
    cell__message *message = nullptr;
    cell_error *error = args->has_failed ? CELL__NO_MEMORY
                                         : cell__request(caller, connection, &exchange, request,
                                                         (cell_bytes){args->data, args->length});
    while (!error && !cell__is_ready(&exchange) && !(error = cell__interruption(caller))) {
        cell__wait(&connection->link, caller->deadline);
    }
    if (!error) error = cell__collect(connection, &exchange, &message);
    cell__forget(connection, &exchange);
    *answer = nullptr;
    if (message) error = cell__decode_unknown(message->data, message->length, answer);
    free(message);
    if (error || *answer) return error;
    return cell__fail(CELL_INTERNAL, "%s broke the protocol: an answer that is no value",
                      connection->link.session.service);
}

// Asks the server for its species and its limits.
static cell_error *cell__greet(const cell__caller *caller, cell__connection *connection) {
    cell__buffer no_args = {(uint8_t[]){0x90}, .length = 1};
    cell_value *hello;
    cell_error *error = cell__ask(caller, connection, (cell__header){.method = CELL__METHOD_HELLO}, &no_args, &hello);
    if (error) return error;
    const char *species = cell__text_in(hello, "species"), *positions = cell__text_in(hello, "positions");
    const cell__service *own = caller->pool->service;
    size_t version = cell__count_in(hello, "protocol", 0);
    connection->is_own_species =
        species && strcmp(species, own->species) == 0 && (!positions || strcmp(positions, own->positions) == 0);
    connection->message_bytes_max = cell__count_in(hello, "messageBytesMax", CELL__MESSAGE_BYTES_MAX);
    connection->calls_max = cell__count_in(hello, "connectionCallsMax", SIZE_MAX);
    if (connection->calls_max == 0) connection->calls_max = 1;
    cell_free(hello);
    if (version == CELL__PROTOCOL_VERSION) return nullptr;
    return cell__fail(CELL_FAILED_PRECONDITION, "%s speaks version %zu of the protocol, this client %d",
                      caller->pool->name, version, CELL__PROTOCOL_VERSION);
}

// The header of a method's requests to this server. A server of another species is asked whether the method fits.
static cell_error *cell__address(const cell__caller *caller, cell__connection *connection, const cell__method *method,
                                 cell_bytes types, cell__header *request) {
    *request = (cell__header){.method = method->index, .last8 = method->gene};
    if (connection->is_own_species) return nullptr;
    uint32_t *known = &connection->negotiated[method->index];
    if (*known == 0) {
        cell__buffer args = {};
        cell_value *answer;
        cell__append(&args, method->signature.data, method->signature.length);
        cell__append(&args, types.data, types.length);
        cell_error *error =
            cell__ask(caller, connection, (cell__header){.method = CELL__METHOD_NEGOTIATE}, &args, &answer);
        size_t index = cell__count_in(answer, "method", SIZE_MAX);
        free(args.data);
        cell_free(answer);
        if (error || index > UINT16_MAX)
            return error ? error : cell__fail(CELL_INTERNAL, "the answer to negotiate has no index");
        *known = (uint32_t)index + 1;
    }
    request->method = (uint16_t)(*known - 1);
    return nullptr;
}
