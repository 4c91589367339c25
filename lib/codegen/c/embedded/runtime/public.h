// The types that all embedded clients of Cell share.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/** The outcome of a call. The codes from CANCELLED to UNAUTHENTICATED are those of the service or the gateway. */
typedef enum cell_mcu_code {
    CELL_MCU_OK,
    CELL_MCU_CANCELLED,
    CELL_MCU_UNKNOWN,
    CELL_MCU_INVALID_ARGUMENT,
    CELL_MCU_DEADLINE_EXCEEDED,
    CELL_MCU_NOT_FOUND,
    CELL_MCU_ALREADY_EXISTS,
    CELL_MCU_PERMISSION_DENIED,
    CELL_MCU_RESOURCE_EXHAUSTED,
    CELL_MCU_FAILED_PRECONDITION,
    CELL_MCU_ABORTED,
    CELL_MCU_OUT_OF_RANGE,
    CELL_MCU_UNIMPLEMENTED,
    CELL_MCU_INTERNAL,
    CELL_MCU_UNAVAILABLE,
    CELL_MCU_DATA_LOSS,
    CELL_MCU_UNAUTHENTICATED,
    /** An argument or a member of the client is invalid, or the connection is not ready. Nothing was sent. */
    CELL_MCU_BAD_CALL,
    /** The answer is not HTTP, not JSON, or not of the method's type. */
    CELL_MCU_BAD_ANSWER,
    /** The answer does not fit into the buffer, or a part of it does not fit into its C type. */
    CELL_MCU_TOO_LONG,
    /** A callback returned 0. The method may have run. */
    CELL_MCU_TIMED_OUT,
    /** A callback failed, or the answer was cut off. The method may have run. */
    CELL_MCU_DISCONNECTED,
    /** The stream has no item yet. Ask again. */
    CELL_MCU_NO_ITEM,
    /** The stream has ended without an error. */
    CELL_MCU_END
} cell_mcu_code;

/** The progress of an answer. Only the client uses it. */
typedef struct cell_mcu__answer {
    const void *method;
    size_t kept;
    uint32_t remaining;
    uint8_t phase, event, outcome, input_at, input_end;
    bool is_chunked, has_length, closes, overflows;
    uint8_t input[64];
} cell_mcu__answer;

/** One connection to a gateway. Set the members from `send` to `path`, and leave the others zero. */
typedef struct cell_mcu_client {
    /** Sends up to `size` bytes. Returns their number, 0 after a time-out, or a negative number after a failure. */
    long (*send)(void *context, const uint8_t *data, size_t size);
    /** Receives up to `size` bytes. Returns like `send`; the end of the connection is a failure. */
    long (*receive)(void *context, uint8_t *data, size_t size);
    void *context;
    /** Holds the JSON of one result or item. It needs at least 64 bytes. */
    char *buffer;
    size_t buffer_size;
    /** The Host header: the gateway's address, or one of its names. */
    const char *host;
    /** From `cell gateway token create`, or NULL. */
    const char *token;
    /** Replaces "/SERVICE" in the URL, for a proxy. May be NULL. */
    const char *path;
    /** The last error's text, cut to the buffer's size. It is valid until the client's next use. */
    const char *message;
    /** The last answer's HTTP status, or 0. */
    uint16_t status;
    cell_mcu__answer answer;
} cell_mcu_client;

/** Whether the connection can carry a call. If not, and no stream is open, connect again and call `cell_mcu_reset`. */
static inline bool cell_mcu_is_ready(const cell_mcu_client *client) {
    return client->answer.phase == 0;
}

/** Tells the client that its connection is a new one. An open stream is forgotten. */
static inline void cell_mcu_reset(cell_mcu_client *client) {
    client->answer.phase = 0;
    client->answer.method = NULL;
}
