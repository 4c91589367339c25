// A call through the gateway: one POST, answered by JSON or, for a stream, by server-sent events. JSON lines would not
// do, because an item with a property `error` looks like their failure.
#pragma once

#include "decode.h"
#include "encode.h"
#include "http.h"

#define CELL_MCU__BUFFER_MIN 64
/** The bytes that one call reads at most, so that an endless answer ends. Chunks of one byte take six. */
#define CELL_MCU__BUDGET(client) (UINT32_C(65536) + 6 * (uint32_t)(client)->buffer_size)

enum { CELL_MCU__ITEM_EVENT, CELL_MCU__ERROR_EVENT, CELL_MCU__END_EVENT };

static cell_mcu_code cell_mcu__fail(cell_mcu_client *client, cell_mcu_code code, const char *message) {
    client->message = message;
    return code;
}

/** Whether a text has only visible ASCII, so that it cannot end its header or the request line. */
static bool cell_mcu__is_visible(const char *text) {
    while (text && *text > ' ' && *text <= '~') text++;
    return !text || *text == 0;
}

/** Sends a request. */
static cell_mcu_code cell_mcu__request(cell_mcu_client *client, const cell_mcu__method *method,
                                       const void *const *args) {
    cell_mcu__writer writer;
    if (!cell_mcu_is_ready(client)) return cell_mcu__fail(client, CELL_MCU_BAD_CALL, "the connection is not ready");
    client->status = 0;
    if (!client->send || !client->receive || !client->buffer || client->buffer_size < CELL_MCU__BUFFER_MIN) {
        return cell_mcu__fail(client, CELL_MCU_BAD_CALL, "expected two callbacks and a buffer of 64 bytes or more");
    }
    if (!client->host || !cell_mcu__is_visible(client->host) || !cell_mcu__is_visible(client->token) ||
        !cell_mcu__is_visible(client->path)) {
        return cell_mcu__fail(client, CELL_MCU_BAD_CALL, "expected visible ASCII in host, token and path");
    }
    writer.client = client;
    writer.length = 0;
    writer.is_sending = false;
    writer.code = CELL_MCU_OK;
    if (!cell_mcu__put_args(&writer, method, args)) {
        return cell_mcu__fail(client, CELL_MCU_BAD_CALL, "an argument is NULL, beyond its bound, or in the buffer");
    }
    const size_t body_length = writer.length;
    writer.length = 0;
    writer.is_sending = true;
    cell_mcu__put_text(&writer, "POST ");
    cell_mcu__put_text(&writer, client->path ? client->path : method->service_path);
    cell_mcu__put_text(&writer, method->path);
    cell_mcu__put_text(&writer, " HTTP/1.1\r\nHost: ");
    cell_mcu__put_text(&writer, client->host);
    if (client->token) {
        cell_mcu__put_text(&writer, "\r\nAuthorization: Bearer ");
        cell_mcu__put_text(&writer, client->token);
    }
    if (method->is_stream) cell_mcu__put_text(&writer, "\r\nAccept: text/event-stream");
    cell_mcu__put_text(&writer, "\r\nContent-Type: application/json\r\nContent-Length: ");
    cell_mcu__put_digits(&writer, body_length);
    cell_mcu__put_text(&writer, "\r\n\r\n");
    cell_mcu__put_args(&writer, method, args);
    cell_mcu__flush(&writer);

    cell_mcu__answer *answer = &client->answer;
    answer->phase = CELL_MCU__SPENT;
    if (writer.code != CELL_MCU_OK) return cell_mcu__fail(client, writer.code, "the request was not sent whole");
    answer->phase = CELL_MCU__STATUS_LINE;
    answer->method = method;
    answer->kept = answer->input_at = answer->input_end = 0;
    answer->overflows = false;
    answer->event = CELL_MCU__ITEM_EVENT;
    answer->outcome = CELL_MCU_OK;
    client->message = "";
    return CELL_MCU_OK;
}

/** Reads the gateway's `{code, message}`, which may be cut off. A proxy's page gets a code by its status. */
static cell_mcu_code cell_mcu__read_error(cell_mcu_client *client, const char *json) {
    const char *names = "CANCELLED\"UNKNOWN\"INVALID_ARGUMENT\"DEADLINE_EXCEEDED\"NOT_FOUND\"ALREADY_EXISTS\""
                        "PERMISSION_DENIED\"RESOURCE_EXHAUSTED\"FAILED_PRECONDITION\"ABORTED\"OUT_OF_RANGE\""
                        "UNIMPLEMENTED\"INTERNAL\"UNAVAILABLE\"DATA_LOSS\"UNAUTHENTICATED\"";
    const char *name = cell_mcu__property(json = cell_mcu__blanks(json), "\"code\"");
    const char *message = cell_mcu__property(json, "\"message\"");
    const unsigned status = client->status;
    cell_mcu_code code = status == 401                    ? CELL_MCU_UNAUTHENTICATED
                         : status == 403                  ? CELL_MCU_PERMISSION_DENIED
                         : status == 429                  ? CELL_MCU_RESOURCE_EXHAUSTED
                         : status >= 502 && status <= 504 ? CELL_MCU_UNAVAILABLE
                                                          : CELL_MCU_UNKNOWN;
    for (int each = CELL_MCU_CANCELLED; name && *name == '"' && *names; each++) {
        const char *at = name + 1;
        for (; *at == *names && *names != '"'; at++) names++;
        if (*at == '"' && *names == '"') code = (cell_mcu_code)each;
        while (*names++ != '"') continue;
    }
    if (!message || *message != '"') return cell_mcu__fail(client, code, "the answer is an error without a message");
    cell_mcu__read_string(message, (uint8_t *)client->buffer, client->buffer_size - 1);
    return cell_mcu__fail(client, code, client->buffer);
}

/** Reads the JSON from `at` to `end`, which is NULL if the buffer was too small. */
static cell_mcu_code cell_mcu__read_result(cell_mcu_client *client, const cell_mcu__method *method, const char *at,
                                           const char *end, void *result) {
    if (!end) return cell_mcu__fail(client, CELL_MCU_TOO_LONG, "the answer is longer than the buffer");
    if (cell_mcu__skip(at) != end) return cell_mcu__fail(client, CELL_MCU_BAD_ANSWER, "the answer is not JSON");
    const cell_mcu_code code =
        result ? cell_mcu__decode(cell_mcu__blanks(at), method->result, (uint8_t *)result, false) : CELL_MCU_OK;
    return cell_mcu__fail(client, code, code == CELL_MCU_OK ? "" : "the answer does not fit the result's type");
}

/** Ends an answer, for the reason that `cell_mcu__body_byte` gave. */
static cell_mcu_code cell_mcu__finish(cell_mcu_client *client, const cell_mcu__method *method, cell_mcu_code reason,
                                      void *result) {
    static const char nothing[] = "null";
    cell_mcu__answer *answer = &client->answer;
    const bool is_complete = answer->phase == CELL_MCU__COMPLETE;
    const bool has_head = answer->phase > CELL_MCU__HEADERS;
    const bool is_reusable = is_complete && !answer->closes && answer->input_at == answer->input_end;
    answer->phase = is_reusable ? CELL_MCU__READY : CELL_MCU__SPENT;
    answer->method = NULL;
    if (answer->outcome != CELL_MCU_OK) return (cell_mcu_code)answer->outcome;
    const bool overflows = answer->overflows;
    const char *end = cell_mcu__take(client);
    if (has_head && client->status >= 300) return cell_mcu__read_error(client, client->buffer);
    if (reason != CELL_MCU_END) return cell_mcu__fail(client, reason, "no whole HTTP answer was received");
    // The gateway ends JSON with a newline. Without that check, a connection that breaks could turn 123 into 12.
    const bool is_whole = is_complete || overflows || (end > client->buffer && end[-1] == '\n');
    if (method->is_stream || !is_whole) return cell_mcu__fail(client, CELL_MCU_DISCONNECTED, "the answer was cut off");
    if (client->status == 204) return cell_mcu__read_result(client, method, nothing, nothing + 4, result);
    return cell_mcu__read_result(client, method, client->buffer, overflows ? NULL : end, result);
}

/** Calls a method. It reads on after the buffer is full, so that the connection can carry the next call. */
static inline cell_mcu_code cell_mcu__call(cell_mcu_client *client, const cell_mcu__method *method,
                                           const void *const *args, void *result) {
    uint32_t budget = CELL_MCU__BUDGET(client);
    uint8_t byte;
    cell_mcu_code code = cell_mcu__request(client, method, args);
    if (code != CELL_MCU_OK) return code;
    while ((code = cell_mcu__body_byte(client, &byte, &budget)) == CELL_MCU_OK) cell_mcu__keep(client, byte);
    return cell_mcu__finish(client, method, code, result);
}

/** Reads a stream up to its next item, its next heartbeat, its end, or a time-out. */
static inline cell_mcu_code cell_mcu__next(cell_mcu_client *client, const cell_mcu__method *method, void *item) {
    cell_mcu__answer *answer = &client->answer;
    uint32_t budget = CELL_MCU__BUDGET(client);
    uint8_t byte;
    cell_mcu_code code;
    if (answer->method != method) return cell_mcu__fail(client, CELL_MCU_BAD_CALL, "this stream is not open");
    while ((code = cell_mcu__body_byte(client, &byte, &budget)) == CELL_MCU_OK) {
        // After the last event, the buffer holds the error's message.
        if (answer->outcome != CELL_MCU_OK || byte == '\r') continue;
        if (byte != '\n' || client->status >= 300) {
            cell_mcu__keep(client, byte);
            continue;
        }
        const bool overflows = answer->overflows;
        const char *end = cell_mcu__take(client);
        const char *data = cell_mcu__after(client->buffer, "data:");
        if (*client->buffer == ':') return CELL_MCU_NO_ITEM;
        if (cell_mcu__after(client->buffer, "event: error")) answer->event = CELL_MCU__ERROR_EVENT;
        if (cell_mcu__after(client->buffer, "event: end")) answer->event = CELL_MCU__END_EVENT;
        if (!data) continue;
        if (answer->event == CELL_MCU__ITEM_EVENT) {
            return cell_mcu__read_result(client, method, data, overflows ? NULL : end, item);
        }
        const bool has_failed = answer->event == CELL_MCU__ERROR_EVENT;
        answer->outcome = has_failed ? cell_mcu__read_error(client, data) : cell_mcu__fail(client, CELL_MCU_END, "");
    }
    if (code == CELL_MCU_TIMED_OUT) return CELL_MCU_NO_ITEM;
    // An item beyond the budget takes several calls to skip.
    if (code == CELL_MCU_TOO_LONG && answer->phase > CELL_MCU__HEADERS && client->status < 300) return CELL_MCU_NO_ITEM;
    return cell_mcu__finish(client, method, code, item);
}
