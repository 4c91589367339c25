// Gets a connection to an instance of the service, and waits for one that starts. Every function needs the mutex held.
#pragma once

#include "connection.h"

// The first pause between two looks for a service. Each further one is twice as long, up to the limit.
#define CELL__PAUSE_FIRST (5 * CELL__MS)
#define CELL__PAUSE_MAX (250 * CELL__MS)
// How long a call without a deadline waits for a service that is unavailable.
#define CELL__ABSENCE_MAX (15 * CELL__SECOND)
// A service that was there and is not found now may be restarting for so long.
#define CELL__VANISHED_MAX (2 * CELL__SECOND)

// The node agent has no species that a client could know, so its method is always negotiated.
static const uint8_t cell__reach_signature[] =
    "\221\203\244name\245reach\246method\204\244gene\260c56d61dddb9039d4\246params\222"
    "\202\244name\247service\244type\201\244kind\246string"
    "\203\244name\247species\244type\201\244kind\246string\250optional\303"
    "\246result\201\244kind\246string\252idempotent\303\245types\200";
static const cell__method cell__reach_method = {
    .gene = UINT64_C(0xc56d61dddb9039d4),
    .signature = {cell__reach_signature, sizeof cell__reach_signature - 1},
};

// The waiting of one call for its service. It begins zeroed.
typedef struct cell__absence {
    int64_t began, pause;
} cell__absence;

static int64_t cell__absent_for(cell__absence *absence) {
    if (absence->pause == 0) *absence = (cell__absence){cell__now(), CELL__PAUSE_FIRST};
    return cell__now() - absence->began;
}

// Returns an error if the caller must not go on after the pause.
static cell_error *cell__pause(const cell__caller *caller, int64_t duration) {
    cell__monitor *monitor = &caller->pool->monitor;
    int64_t end = cell__sooner(cell__now() + duration, caller->deadline);
    while (cell__now() < end && !caller->pool->is_closed && !caller->handle->is_cancelled) {
        cell__condition_wait(&monitor->changed, &monitor->mutex, end);
    }
    return cell__interruption(caller);
}

// Pauses after an attempt that failed, and takes over its error. Returns one if there shall be no further attempt.
static cell_error *cell__wait_for_service(const cell__caller *caller, cell__absence *absence, cell_error *last) {
    if (cell__absent_for(absence) >= CELL__ABSENCE_MAX && caller->deadline == CELL__NEVER) return last;
    cell_error *stop = cell__pause(caller, absence->pause);
    cell_error *error = stop ? cell__fail(stop->code, "%s: %s", stop->message, last->message) : nullptr;
    absence->pause = cell__sooner(2 * absence->pause, CELL__PAUSE_MAX);
    cell_free(stop);
    cell_free(last);
    return error;
}

// Asks the node agent for the path of a socket. It starts a service that sleeps, and bridges to another machine.
static cell_error *cell__ask_for_path(const cell__caller *caller, cell__connection *agent, cell_value **path) {
    const char *name = caller->pool->name, *species = caller->pool->service->species;
    cell__header request;
    cell_error *error = cell__address(caller, agent, &cell__reach_method, (cell_bytes){}, &request);
    if (error && error->code == CELL_NOT_FOUND) {
        cell_free(error);
        return cell__fail(CELL_FAILED_PRECONDITION,
                          "reaching %s: the node agent is older than this client. Update it with cell restart nucleus",
                          name);
    }
    if (error) return error;
    cell__buffer args = {};
    cell__put_header(&args, CELL__LIST, 2);
    cell__put_text(&args, name, strlen(name));
    cell__put_text(&args, species, strlen(species));
    error = cell__ask(caller, agent, request, &args, path);
    free(args.data);
    if (error || (*path)->kind == CELL_STRING) return error;
    return cell__fail(CELL_INTERNAL, "reaching %s: the node agent gave no path", name);
}

// Replaces a socket of the node agent by one of the service.
static cell_error *cell__reach(const cell__caller *caller, int *socket) {
    cell__pool *pool = caller->pool;
    cell__connection *agent = nullptr;
    cell_value *answer = nullptr;
    cell_error *error = cell__adopt(pool, *socket, CELL__AGENT, &agent);
    if (!error) error = cell__ask_for_path(caller, agent, &answer);
    cell__release(pool, &agent);
    if (!error) {
        const char *path = answer->string.data, *slash = strrchr(path, '/');
        error = cell__connect_socket(pool->folder.text, slash ? slash + 1 : path, socket);
        if (!error && *socket < 0)
            error = cell__fail(CELL_UNAVAILABLE, "reaching %s: no server listens on %s", pool->name, path);
    }
    cell_free(answer);
    return error;
}

// Looks for the service once, and makes the connection the current one.
static cell_error *cell__dial(const cell__caller *caller) {
    cell__pool *pool = caller->pool;
    cell__connection *connection = nullptr;
    int socket;
    bool is_agent;
    cell__release(pool, &pool->current);
    cell_error *error = cell__find_socket(pool->folder.text, pool->name, pool->service->species, &socket, &is_agent);
    if (!error && is_agent) error = cell__reach(caller, &socket);
    if (!error) error = cell__adopt(pool, socket, pool->name, &connection);
    if (!error) error = cell__greet(caller, connection);
    if (!error && pool->is_closed) error = cell__closed(pool);
    // A server that has its limit of connections may have room soon.
    if (connection && error && error->code == CELL_RESOURCE_EXHAUSTED && error->retryable)
        error->code = CELL_UNAVAILABLE;
    if (error) cell__release(pool, &connection);
    pool->current = connection;
    pool->was_connected |= !error;
    return error;
}

// A connection that takes calls, for `cell__release`. Calls that need one at the same time get the same one.
static cell_error *cell__acquire(const cell__caller *caller, cell__connection **connection) {
    cell__pool *pool = caller->pool;
    cell__absence absence = {};
    while (!cell__takes_calls(pool->current)) {
        cell_error *error = cell__interruption(caller);
        if (error) return error;
        if (pool->is_dialing) {
            cell__condition_wait(&pool->monitor.changed, &pool->monitor.mutex, caller->deadline);
            continue;
        }
        pool->is_dialing = true;
        error = cell__dial(caller);
        pool->is_dialing = false;
        pthread_cond_broadcast(&pool->monitor.changed);
        if (!error) break;
        bool may_be_restarting = pool->was_connected && cell__absent_for(&absence) < CELL__VANISHED_MAX;
        if (error->code != CELL_UNAVAILABLE && !(error->code == CELL_NOT_FOUND && may_be_restarting)) return error;
        if ((error = cell__wait_for_service(caller, &absence, error))) return error;
    }
    *connection = pool->current;
    pool->current->users++;
    return nullptr;
}
