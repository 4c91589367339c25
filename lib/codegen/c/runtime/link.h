// Drives a session over a Unix socket. No thread is set aside for that: one of the waiting callers polls the socket and
// reads for all, and the others wait on a condition. Every function here needs the mutex held.
#pragma once

#include "session.h"

#define CELL__READ_BYTES 65536
// A buffer that one large message has made larger than this is freed when it is empty.
#define CELL__KEPT_BYTES_MAX (1 << 20)
// The longest single wait for the socket.
#define CELL__TICK (2 * CELL__SECOND)
// After this silence with a call in flight the server is pinged, and after the second one it is given up.
#define CELL__PING_AFTER (30 * CELL__SECOND)
#define CELL__SILENCE_MAX (90 * CELL__SECOND)
// How long a frame that has begun may stand still, in either direction.
#define CELL__STALL_MAX (30 * CELL__SECOND)

// The guard of all connections and calls of a client.
typedef struct cell__monitor {
    pthread_mutex_t mutex;
    pthread_cond_t changed;
} cell__monitor;

typedef struct cell__link {
    cell__session session;
    cell__monitor *monitor;
    int socket;
    // A byte written to the second wakes the thread that polls the first.
    int bell[2];
    bool is_polled, is_shut, has_failed_write;
    cell__buffer inbox;
    // What is left of a payload that is too long.
    size_t dropping_bytes;
    // The bytes at the front of the outbox that are written.
    size_t sent_bytes;
    // Only time that was spent in polls counts: a process that was suspended has not listened.
    int64_t silence;
} cell__link;

// Wakes all threads that wait on a link.
static void cell__notify(cell__link *link) {
    pthread_cond_broadcast(&link->monitor->changed);
    if (link->is_polled) send(link->bell[1], "", 1, MSG_NOSIGNAL);
}

// Ends the connection, and takes over the error. A reason that came before, such as a goaway, stays.
static void cell__shut(cell__link *link, cell_error *error) {
    if (link->session.ending) {
        cell_free(error);
    } else {
        link->session.ending = error;
    }
    if (!link->is_shut) shutdown(link->socket, SHUT_RDWR);
    link->is_shut = true;
    cell__fail_open_calls(&link->session);
    cell__notify(link);
}

static void cell__lose(cell__link *link, const char *why) {
    cell__shut(link, cell__fail(CELL_UNAVAILABLE, "the connection to %s was lost: %s", link->session.service, why));
}

static bool cell__has_output(const cell__link *link) {
    return link->session.outbox.length > 0 && !link->is_shut && !link->has_failed_write;
}

static void cell__trim(cell__buffer *buffer) {
    if (buffer->length > 0 || buffer->capacity <= CELL__KEPT_BYTES_MAX) return;
    free(buffer->data);
    *buffer = (cell__buffer){};
}

// Writes what the socket takes at once. The thread that polls writes the rest.
static void cell__flush(cell__link *link) {
    cell__buffer *outbox = &link->session.outbox;
    if (outbox->has_failed) cell__shut(link, CELL__NO_MEMORY);
    if (!cell__has_output(link)) return;
    ssize_t count =
        send(link->socket, outbox->data + link->sent_bytes, outbox->length - link->sent_bytes, MSG_NOSIGNAL);
    // The reader concludes what a failure means: a goaway may be waiting for it.
    link->has_failed_write = count < 0 && errno != EAGAIN && errno != EINTR;
    if (count > 0) {
        link->session.written_bytes += (size_t)count;
        link->sent_bytes += (size_t)count;
    }
    if (2 * link->sent_bytes >= outbox->length) {
        cell__consume(outbox, link->sent_bytes);
        cell__trim(outbox);
        link->sent_bytes = 0;
    }
    if (outbox->length > 0 && link->is_polled) cell__notify(link);
}

static void cell__break_off(cell__link *link, const char *violation) {
    const char *texts[] = {"reason", "protocol", "message", violation};
    cell__buffer goaway = {};
    cell__put_header(&goaway, CELL__MAP, 2);
    for (size_t index = 0; index < 4; index++) cell__put_text(&goaway, texts[index], strlen(texts[index]));
    cell__send_frame(&link->session, CELL__GOAWAY, 0, &goaway);
    free(goaway.data);
    cell__flush(link);
    cell_free(link->session.ending);
    link->session.ending = nullptr;
    link->session.has_goaway = false;
    cell__shut(link, cell__fail(CELL_INTERNAL, "%s broke the protocol: %s", link->session.service, violation));
}

// Hands the complete frames of the inbox to the session. Returns a violation, or NULL.
static const char *cell__deliver(cell__link *link) {
    cell__buffer *inbox = &link->inbox;
    const char *violation = nullptr;
    size_t at = 0;
    while (!violation) {
        size_t dropped = inbox->length - at < link->dropping_bytes ? inbox->length - at : link->dropping_bytes;
        link->dropping_bytes -= dropped;
        at += dropped;
        if (inbox->length - at < CELL__HEADER_BYTES) break;
        cell__header header;
        if (!cell__parse_header(inbox->data + at, &header)) return "a frame whose kind, flags or length is not allowed";
        bool is_oversized = header.length > CELL__MESSAGE_BYTES_MAX;
        if (!is_oversized && inbox->length - at - CELL__HEADER_BYTES < header.length) break;
        at += CELL__HEADER_BYTES;
        violation = cell__receive(&link->session, header, is_oversized ? nullptr : inbox->data + at);
        *(is_oversized ? &link->dropping_bytes : &at) += header.length;
    }
    cell__consume(inbox, at);
    cell__trim(inbox);
    return violation;
}

// Reads and writes once without waiting, unless a thread polls and will do so. Returns whether bytes came.
static bool cell__transfer(cell__link *link) {
    cell__buffer *inbox = &link->inbox;
    if (link->is_polled || link->is_shut) return false;
    if (!cell__reserve(inbox, CELL__READ_BYTES)) {
        cell__shut(link, CELL__NO_MEMORY);
        return false;
    }
    ssize_t count = recv(link->socket, inbox->data + inbox->length, inbox->capacity - inbox->length, 0);
    if (count > 0) {
        inbox->length += (size_t)count;
        link->silence = 0;
        const char *violation = cell__deliver(link);
        if (violation) cell__break_off(link, violation);
    } else if (count == 0 || (errno != EAGAIN && errno != EINTR)) {
        cell__lose(link, count == 0 ? "the server closed it" : strerror(errno));
    }
    cell__flush(link);
    pthread_cond_broadcast(&link->monitor->changed);
    return count > 0;
}

static void cell__note_silence(cell__link *link, int64_t waited) {
    bool is_inside_frame = link->inbox.length > 0 || link->dropping_bytes > 0 || cell__has_output(link);
    link->silence += waited;
    if (link->silence >= (is_inside_frame ? CELL__STALL_MAX : CELL__SILENCE_MAX)) {
        cell__lose(link, "the server gives no sign of life");
    } else if (link->silence >= CELL__PING_AFTER && link->silence - waited < CELL__PING_AFTER) {
        cell__send_frame(&link->session, CELL__PING, 0, nullptr);
    }
}

// Lets go of the mutex until something may have changed, but not beyond a time.
static void cell__wait(cell__link *link, int64_t until) {
    if (link->is_polled) {
        cell__condition_wait(&link->monitor->changed, &link->monitor->mutex, until);
        return;
    }
    int64_t timeout_ms = CELL__TICK / CELL__MS;
    if (until != CELL__NEVER) timeout_ms = cell__sooner(timeout_ms, cell__ms_until(until));
    struct pollfd watched[] = {{link->socket, POLLIN, 0}, {link->bell[0], POLLIN, 0}};
    if (cell__has_output(link)) watched[0].events |= POLLOUT;
    link->is_polled = true;
    pthread_mutex_unlock(&link->monitor->mutex);
    int ready = poll(watched, 2, (int)timeout_ms);
    pthread_mutex_lock(&link->monitor->mutex);
    link->is_polled = false;
    char rings[64];
    if (watched[1].revents) recv(link->bell[0], rings, sizeof rings, 0);
    if (watched[0].revents) link->silence = 0;
    if (ready == 0) cell__note_silence(link, timeout_ms * CELL__MS);
    cell__transfer(link);
}
