// A client: its handles, and the connections that they share. Functions here need the mutex held unless they say so.
#pragma once

#include "link.h"
#include "sockets.h"

// What the generator knows of a service.
typedef struct cell__service {
    const char *name, *species;
    // The fingerprint of the names of the parameters, which may have changed places within a species.
    const char *positions;
    size_t method_count;
    // The end of the payload of `negotiate`, for every method.
    cell_bytes types;
} cell__service;

// One connection to one instance.
typedef struct cell__connection {
    cell__link link;
    struct cell__connection *next;
    // The calls that use it, and the pool while it is the current one.
    size_t users;
    // From its hello.
    bool is_own_species;
    size_t message_bytes_max, calls_max;
    // By the client's index of a method: the server's index plus one, or 0 if it was not negotiated yet.
    uint32_t negotiated[];
} cell__connection;

typedef struct cell__pool {
    cell__monitor monitor;
    const cell__service *service;
    // The process that made it.
    int64_t owner;
    size_t handles;
    // `all` are also those that finish their calls, or wait for their hello.
    cell__connection *current, *all;
    bool is_dialing, was_connected, is_closed;
    bool has_keeper;
    pthread_t keeper;
    pthread_cond_t keeper_stops;
    cell__path folder;
    char name[];
} cell__pool;

// What the user holds as a client.
typedef struct cell__handle {
    cell__pool *pool;
    // The user, and each stream.
    size_t users;
    uint32_t timeout_ms;
    bool is_cancelled;
} cell__handle;

// Needs no mutex. A child of fork() shares the sockets of its parent, and a thread that the child lacks may hold the
// mutex. So a child leaves such a client as it is: its calls fail, and closing or freeing it does nothing.
static bool cell__is_inherited(const cell__handle *handle) {
    return handle->pool->owner != getpid();
}

static cell_error *cell__inherited(const cell__pool *pool, bool has_call_begun) {
    cell_error *error = cell__fail(CELL_FAILED_PRECONDITION,
                                   "the client of %s belongs to process %" PRId64 ": make a new client after fork",
                                   pool->name, pool->owner);
    return cell__set_started(error, has_call_begun);
}

static void cell__lock_pool(cell__pool *pool) {
    pthread_mutex_lock(&pool->monitor.mutex);
}

static void cell__unlock_pool(cell__pool *pool) {
    pthread_mutex_unlock(&pool->monitor.mutex);
}

// Makes a connection of a socket, which it takes over. The caller is its one user.
static cell_error *cell__adopt(cell__pool *pool, int socket, const char *service, cell__connection **adopted) {
    size_t indexes = pool->service->method_count + 1;
    cell__connection *connection = calloc(1, sizeof *connection + indexes * sizeof *connection->negotiated);
    if (!connection || socketpair(AF_UNIX, CELL__STREAM, 0, connection->link.bell) != 0) {
        cell_error *error = connection ? cell__folder_failure(pool->folder.text, errno) : CELL__NO_MEMORY;
        free(connection);
        close(socket);
        return error;
    }
    cell__own_descriptor(connection->link.bell[0]);
    cell__own_descriptor(connection->link.bell[1]);
    connection->link.session.service = service;
    connection->link.monitor = &pool->monitor;
    connection->link.socket = socket;
    connection->users = 1;
    connection->message_bytes_max = CELL__MESSAGE_BYTES_MAX;
    connection->calls_max = SIZE_MAX;
    connection->next = pool->all;
    *adopted = pool->all = connection;
    return nullptr;
}

// Lets go of a connection, if there is one. It ends with its last user.
static void cell__release(cell__pool *pool, cell__connection **held) {
    cell__connection *connection = *held, **place = &pool->all;
    *held = nullptr;
    if (!connection || --connection->users > 0) return;
    while (*place != connection) place = &(*place)->next;
    *place = connection->next;
    cell__link *link = &connection->link;
    close(link->socket);
    close(link->bell[0]);
    close(link->bell[1]);
    cell_free(link->session.ending);
    free(link->session.outbox.data);
    free(link->inbox.data);
    free(connection);
}

static bool cell__takes_calls(const cell__connection *connection) {
    return connection && !connection->link.session.ending && !connection->link.has_failed_write;
}

static cell_error *cell__closed(const cell__pool *pool) {
    return cell__fail(CELL_CANCELLED, "the client of %s was closed", pool->name);
}

static void cell__close_pool(cell__pool *pool) {
    pool->is_closed = true;
    for (cell__connection *connection = pool->all; connection; connection = connection->next) {
        cell__shut(&connection->link, cell__closed(pool));
    }
    cell__release(pool, &pool->current);
    pthread_cond_broadcast(&pool->monitor.changed);
    pthread_cond_signal(&pool->keeper_stops);
}

// Reads what has come while no thread was polling, such as a goaway or a ping. A server that never stops sending has
// only the credit of its streams.
static void cell__catch_up(cell__connection *connection) {
    for (int reads = 0; reads < 64 && cell__transfer(&connection->link); reads++) continue;
}

static void *cell__keep_alive(void *shared) {
    cell__pool *pool = shared;
    cell__lock_pool(pool);
    while (!pool->is_closed) {
        for (cell__connection *each = pool->all; each; each = each->next) cell__catch_up(each);
        cell__condition_wait(&pool->keeper_stops, &pool->monitor.mutex, cell__now() + CELL__TICK);
    }
    cell__unlock_pool(pool);
    return nullptr;
}

// A call with a stream stays open while the user's code runs, and a server gives up a client that answers no ping. So
// the first such call starts the client's only thread.
static void cell__need_keeper(cell__pool *pool) {
    if (!pool->has_keeper) pool->has_keeper = cell__start_thread(&pool->keeper, cell__keep_alive, pool);
}

// Needs no mutex. NULL without memory.
CELL_FUNCTION void *cell__client_new(const cell__service *service, const cell_options *given) {
    cell_options options = given ? *given : (cell_options){};
    const char *name = options.service ? options.service : service->name;
    const char *app = cell__is_listed(name, getenv("CELL_APP_SERVICES")) ? getenv("CELL_APP") : nullptr;
    const char *stage = getenv("CELL_STAGE");
    size_t prefix_bytes = app ? strlen(app) + strlen("-") : 0;
    size_t name_bytes = prefix_bytes + strlen(name) + (stage ? strlen("--") + strlen(stage) : 0) + 1;
    cell__pool *pool = calloc(1, sizeof *pool + name_bytes);
    cell__handle *handle = pool ? malloc(sizeof *handle) : nullptr;
    if (!handle) {
        free(pool);
        return nullptr;
    }
    pthread_mutex_init(&pool->monitor.mutex, nullptr);
    cell__condition_init(&pool->monitor.changed);
    cell__condition_init(&pool->keeper_stops);
    pool->service = service;
    pool->owner = getpid();
    pool->handles = 1;
    cell__run_folder(&pool->folder, options.home);
    if (app) strcat(strcat(pool->name, app), "-");
    memcpy(pool->name + prefix_bytes, name, strlen(name) + 1);
    if (stage && cell__stage_of(pool->name)) strcat(strcat(pool->name, "--"), stage);
    *handle = (cell__handle){pool, .users = 1, .timeout_ms = options.timeout_ms};
    return handle;
}

// Takes the mutex, as the rest of this file does.
CELL_FUNCTION void *cell__client_with_timeout(void *client, uint32_t timeout_ms) {
    cell__handle *original = client;
    if (!original || cell__is_inherited(original)) return original;
    cell__handle *handle = malloc(sizeof *handle);
    if (!handle) return nullptr;
    *handle = (cell__handle){original->pool, .users = 1, .timeout_ms = timeout_ms};
    cell__lock_pool(handle->pool);
    handle->pool->handles++;
    cell__unlock_pool(handle->pool);
    return handle;
}

CELL_FUNCTION void cell__client_cancel(void *client) {
    cell__handle *handle = client;
    if (!handle || cell__is_inherited(handle)) return;
    cell__lock_pool(handle->pool);
    handle->is_cancelled = true;
    for (cell__connection *each = handle->pool->all; each; each = each->next) cell__notify(&each->link);
    pthread_cond_broadcast(&handle->pool->monitor.changed);
    cell__unlock_pool(handle->pool);
}

CELL_FUNCTION void cell__client_close(void *client) {
    cell__handle *handle = client;
    if (!handle || cell__is_inherited(handle)) return;
    cell__lock_pool(handle->pool);
    cell__close_pool(handle->pool);
    cell__unlock_pool(handle->pool);
}

CELL_FUNCTION void cell__client_free(void *client) {
    cell__handle *handle = client;
    if (!handle || cell__is_inherited(handle)) return;
    cell__pool *pool = handle->pool;
    cell__lock_pool(pool);
    bool is_unused = --handle->users == 0, is_last = is_unused && --pool->handles == 0;
    if (is_last) cell__close_pool(pool);
    cell__unlock_pool(pool);
    if (is_unused) free(handle);
    if (!is_last) return;
    if (pool->has_keeper) pthread_join(pool->keeper, nullptr);
    pthread_cond_destroy(&pool->keeper_stops);
    pthread_cond_destroy(&pool->monitor.changed);
    pthread_mutex_destroy(&pool->monitor.mutex);
    free(pool);
}
