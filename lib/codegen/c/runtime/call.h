// A call from its arguments to its result: attempts, streams in both directions, and what generated functions use.
#pragma once

#include "dialer.h"
#include "encode.h"

// Attempts of a call that a server has refused or failed, and the pause before the second one.
#define CELL__ATTEMPTS_MAX 3
#define CELL__RETRY_PAUSE (5 * CELL__MS)
// When the function of a stream parameter is asked again after CELL_NEXT_LATER.
#define CELL__LATER (10 * CELL__MS)

// The user's function for a stream parameter. `call` knows its true type.
typedef struct cell__source {
    cell_next (*call)(void (*next)(void), void *context, void *item);
    void (*next)(void);
    void *context;
} cell__source;

typedef struct cell__call {
    cell__caller caller;
    const cell__method *method;
    cell__buffer args;
    cell__source source;
    bool has_taken_item, has_begun, is_over;
    // Why the arguments cannot be sent.
    cell_error *refusal;
    cell__connection *connection;
    cell__exchange exchange;
} cell__call;

static cell_error *cell__invalid(const cell__call *call, const char *root, const cell__refusal *refusal) {
    if (refusal->is_out_of_memory) return CELL__NO_MEMORY;
    return cell__fail(CELL_INVALID_ARGUMENT, "calling %s.%s: %s%s: %s", call->caller.pool->name, call->method->name,
                      root, refusal->place, refusal->problem);
}

// Asks the user's function for an item, and encodes it. Runs without the mutex.
static cell_error *cell__make_item(const cell__call *call, cell_next *next, cell__buffer *item) {
    cell__refusal refusal;
    void *value = calloc(1, call->method->upload->size + 1);
    if (!value) return CELL__NO_MEMORY;
    *next = call->source.next ? call->source.call(call->source.next, call->source.context, value) : CELL_NEXT_END;
    const char *service = call->caller.pool->name;
    bool is_encoded = *next != CELL_NEXT_ITEM || cell__encode(item, call->method->upload, value, service, &refusal);
    free(value);
    if (!is_encoded) return cell__invalid(call, "item", &refusal);
    if (*next == CELL_NEXT_ITEM || *next == CELL_NEXT_END || *next == CELL_NEXT_LATER) return nullptr;
    return cell__fail(CELL_CANCELLED, "the function of the stream parameter cancelled the call");
}

// Sends the next item of the stream parameter, or waits a moment if it has none.
static cell_error *cell__upload(cell__call *call) {
    cell__link *link = &call->connection->link;
    size_t bytes_max = call->connection->message_bytes_max;
    cell__buffer item = {};
    cell_next next = CELL_NEXT_END;
    cell__unlock_pool(call->caller.pool);
    cell_error *error = cell__make_item(call, &next, &item);
    cell__lock_pool(call->caller.pool);
    call->has_taken_item |= next != CELL_NEXT_LATER;
    if (!error && item.length > bytes_max) error = cell__too_large("an item", item.length, bytes_max);
    if (!error && next != CELL_NEXT_LATER) {
        cell__send_item(&link->session, &call->exchange, next == CELL_NEXT_ITEM ? &item : nullptr);
        cell__flush(link);
        cell__transfer(link);
    } else if (!error && !cell__is_ready(&call->exchange)) {
        cell__wait(link, cell__sooner(cell__now() + CELL__LATER, call->caller.deadline));
    }
    free(item.data);
    return error;
}

// Waits for the next message of an attempt, and sends items meanwhile.
static cell_error *cell__await(cell__call *call, cell__message **message) {
    cell__exchange *exchange = &call->exchange;
    while (!cell__is_ready(exchange)) {
        bool may_send = call->method->upload && exchange->wants_items && exchange->own_credit > 0;
        cell_error *error = cell__interruption(&call->caller);
        if (!error && may_send) error = cell__upload(call);
        if (error) return error;
        if (!may_send) cell__wait(&call->connection->link, call->caller.deadline);
    }
    return cell__collect(call->connection, exchange, message);
}

static cell_error *cell__attempt(cell__call *call, cell__message **first) {
    cell__header request;
    cell_bytes types = call->caller.pool->service->types, args = {call->args.data, call->args.length};
    cell_error *error = cell__address(&call->caller, call->connection, call->method, types, &request);
    call->exchange.has_result_stream = call->method->has_result_stream;
    if (!error) error = cell__request(&call->caller, call->connection, &call->exchange, request, args);
    // An item must not be taken for a request that could not be written.
    if (!error && call->connection->link.has_failed_write) cell__catch_up(call->connection);
    return error ? cell__not_started(error) : cell__await(call, first);
}

static void cell__end_attempt(cell__call *call) {
    cell__pool *pool = call->caller.pool;
    if (call->connection) cell__forget(call->connection, &call->exchange);
    cell__release(pool, &call->connection);
    if (!cell__takes_calls(pool->current)) cell__release(pool, &pool->current);
}

// Makes the call, and repeats it while that is safe. Waits for its result or its first item.
static cell_error *cell__begin(cell__call *call, cell__message **first) {
    const cell__caller *caller = &call->caller;
    cell__absence absence = {};
    bool may_have_run = false;
    cell_error *error = nullptr;
    if (call->method->upload || call->method->has_result_stream) cell__need_keeper(caller->pool);
    for (int attempts = 1; !error;) {
        // A call that has taken items cannot be repeated, so it must not miss a goaway that has arrived.
        if (call->method->upload && caller->pool->current) cell__catch_up(caller->pool->current);
        if ((error = cell__not_started(cell__acquire(caller, &call->connection)))) break;
        if (!(error = cell__attempt(call, first)) || call->has_taken_item) break;
        cell__end_attempt(call);
        bool has_started = error->may_have_started, is_unavailable = error->code == CELL_UNAVAILABLE;
        if (is_unavailable && !has_started) {
            error = cell__not_started(cell__wait_for_service(caller, &absence, error));
            continue;
        }
        bool is_safe =
            is_unavailable ? call->method->is_idempotent : error->code == CELL_RESOURCE_EXHAUSTED && !has_started;
        if (!is_safe || !error->retryable || attempts == CELL__ATTEMPTS_MAX) break;
        may_have_run |= has_started;
        cell_free(error);
        error = cell__not_started(cell__pause(caller, attempts++ * CELL__RETRY_PAUSE));
    }
    return may_have_run ? cell__set_started(error, true) : error;
}

// Gives the user the value of a message. Runs without the mutex.
static cell_error *cell__hand_over(const cell__call *call, const cell__message *message, void *place) {
    const cell__method *method = call->method;
    cell__refusal refusal;
    void *value = cell__decode(message->data, message->length, method->result, call->caller.pool->name, &refusal);
    if (!value && refusal.is_out_of_memory) return CELL__NO_MEMORY;
    if (!value) {
        return cell__fail(CELL_INTERNAL, "the answer of %s.%s does not fit its type: %s%s: %s", call->caller.pool->name,
                          method->name, method->has_result_stream ? "item" : "result", refusal.place, refusal.problem);
    }
    if (place)
        memcpy(place, method->is_result_copied ? value : &value,
               method->is_result_copied ? method->result->size : sizeof value);
    if (!place || method->is_result_copied) cell_free(value);
    return nullptr;
}

static void cell__clear_result(const cell__method *method, void *place) {
    if (place) memset(place, 0, method->is_result_copied ? method->result->size : sizeof(void *));
}

static void cell__prepare(cell__call *call, cell__handle *handle, const cell__method *method, const void *const *args,
                          const cell__source *source) {
    cell__refusal refusal;
    *call = (cell__call){.caller = {handle, handle->pool, CELL__NEVER}, .method = method};
    if (source) call->source = *source;
    if (cell__encode_arguments(&call->args, method->params, method->param_count, args, handle->pool->name, &refusal))
        return;
    call->refusal = cell__not_started(cell__invalid(call, "args", &refusal));
}

// Gets the result or the next item. Returns whether there was one; if not, the call is over.
static bool cell__step(cell__call *call, void *place, cell_error **error) {
    cell__pool *pool = call->caller.pool;
    cell__message *message = nullptr;
    *error = call->refusal;
    call->refusal = nullptr;
    if (!*error && !call->is_over && cell__is_inherited(call->caller.handle))
        *error = cell__inherited(pool, call->has_begun);
    call->is_over |= *error != nullptr;
    if (call->is_over) return false;
    cell__lock_pool(pool);
    if (!call->has_begun) {
        call->caller = cell__caller_of(call->caller.handle);
        *error = cell__begin(call, &message);
    } else if (call->caller.handle->is_cancelled || pool->is_closed) {
        *error = cell__interruption(&call->caller);
    } else {
        *error = cell__await(call, &message);
    }
    call->has_begun = true;
    call->is_over = !message || !call->method->has_result_stream;
    if (call->is_over) cell__end_attempt(call);
    cell__unlock_pool(pool);
    if (!message) return false;
    *error = cell__hand_over(call, message, place);
    free(message);
    if (*error && !call->is_over) {
        call->is_over = true;
        cell__lock_pool(pool);
        cell__end_attempt(call);
        cell__unlock_pool(pool);
    }
    return !*error;
}

// A client or stream that is NULL could not be made, so its calls fail for lack of memory.
CELL_FUNCTION cell_code cell__client_connect(void *client, cell_error **error) {
    if (!client) return cell__report(CELL__NO_MEMORY, error);
    cell__caller caller = cell__caller_of(client);
    if (cell__is_inherited(client)) return cell__report(cell__inherited(caller.pool, false), error);
    cell__connection *connection = nullptr;
    cell__lock_pool(caller.pool);
    cell_error *failure = cell__not_started(cell__acquire(&caller, &connection));
    cell__release(caller.pool, &connection);
    cell__unlock_pool(caller.pool);
    return cell__report(failure, error);
}

CELL_FUNCTION cell_code cell__call_once(void *client, const cell__method *method, const void *const *args,
                                        const cell__source *source, void *result, cell_error **error) {
    cell__call call;
    cell_error *failure = CELL__NO_MEMORY;
    if (client) cell__prepare(&call, client, method, args, source);
    if (!client || !cell__step(&call, result, &failure)) cell__clear_result(method, result);
    if (client) free(call.args.data);
    return cell__report(failure, error);
}

CELL_FUNCTION void *cell__stream_open(void *client, const cell__method *method, const void *const *args,
                                      const cell__source *source) {
    cell__call *call = client ? malloc(sizeof *call) : nullptr;
    if (!call) return nullptr;
    cell__prepare(call, client, method, args, source);
    if (cell__is_inherited(client)) return call;
    cell__lock_pool(call->caller.pool);
    call->caller.handle->users++;
    cell__unlock_pool(call->caller.pool);
    return call;
}

CELL_FUNCTION bool cell__stream_next(void *stream, const cell__method *method, void *item, cell_error **error) {
    cell_error *failure = CELL__NO_MEMORY;
    bool has_item = stream && cell__step(stream, item, &failure);
    if (!has_item) cell__clear_result(method, item);
    cell__report(failure, error);
    return has_item;
}

CELL_FUNCTION void cell__stream_close(void *stream) {
    cell__call *call = stream;
    if (!call) return;
    if (!cell__is_inherited(call->caller.handle)) {
        cell__lock_pool(call->caller.pool);
        cell__end_attempt(call);
        cell__unlock_pool(call->caller.pool);
    }
    cell__client_free(call->caller.handle);
    cell_free(call->refusal);
    free(call->args.data);
    free(call);
}
