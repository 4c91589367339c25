// Reads an HTTP/1.1 answer byte by byte. All progress is in the client, so reading can pause at any byte.
#pragma once

#include "scan.h"

enum {
    CELL_MCU__READY,
    /** The connection may still deliver a part of an old answer, which a new call would take for its own. */
    CELL_MCU__SPENT,
    CELL_MCU__STATUS_LINE,
    CELL_MCU__HEADERS,
    CELL_MCU__CHUNK_START,
    CELL_MCU__CHUNK_SIZE,
    CELL_MCU__CHUNK_EXTENSION,
    CELL_MCU__BODY,
    CELL_MCU__CHUNK_END,
    CELL_MCU__TRAILER_START,
    CELL_MCU__TRAILER,
    CELL_MCU__COMPLETE
};

/** Appends a byte to the buffer if it fits, and leaves room for NUL. */
static void cell_mcu__keep(cell_mcu_client *client, uint8_t byte) {
    if (client->answer.kept + 1 < client->buffer_size) {
        client->buffer[client->answer.kept++] = (char)byte;
    } else {
        client->answer.overflows = true;
    }
}

/** Ends the kept bytes with NUL, and returns that place. The next byte begins the buffer again. */
static const char *cell_mcu__take(cell_mcu_client *client) {
    char *end = client->buffer + client->answer.kept;
    *end = 0;
    client->answer.kept = 0;
    client->answer.overflows = false;
    return end;
}

/** Reads a decimal number of at most nine digits that fills the text, or that a blank follows. */
static bool cell_mcu__head_number(const char *at, uint32_t *number) {
    const char *end = cell_mcu__skip_digits(at = cell_mcu__blanks(at));
    if (!end || end - at > 9 || (uint8_t)*end > ' ') return false;
    for (*number = 0; at < end; at++) *number = *number * 10 + (uint32_t)(*at - '0');
    return true;
}

/** Takes the line of the head that the buffer has in lower case. Returns false if it is malformed. */
static bool cell_mcu__head_line(cell_mcu_client *client) {
    cell_mcu__answer *answer = &client->answer;
    const char *line = client->buffer, *value;
    uint32_t status;
    if (answer->phase == CELL_MCU__STATUS_LINE) {
        if (!(value = cell_mcu__after(line, "http/1.")) || !cell_mcu__is_digit(*value)) return false;
        if (!cell_mcu__head_number(value + 1, &status) || status < 100 || status > 599) return false;
        client->status = (uint16_t)status;
        answer->closes = *value == '0';
        answer->is_chunked = answer->has_length = false;
        answer->phase = CELL_MCU__HEADERS;
    } else if ((value = cell_mcu__after(line, "content-length:"))) {
        answer->has_length = true;
        return cell_mcu__head_number(value, &answer->remaining);
    } else if ((value = cell_mcu__after(line, "transfer-encoding:"))) {
        return answer->is_chunked = cell_mcu__after(cell_mcu__blanks(value), "chunked") != NULL;
    } else if ((value = cell_mcu__after(line, "connection:"))) {
        if (cell_mcu__after(cell_mcu__blanks(value), "close")) answer->closes = true;
    } else if (*line == 0) {
        const bool is_empty = answer->has_length && answer->remaining == 0 && !answer->is_chunked;
        answer->phase = client->status < 200                ? CELL_MCU__STATUS_LINE
                        : client->status == 204 || is_empty ? CELL_MCU__COMPLETE
                        : answer->is_chunked                ? CELL_MCU__CHUNK_START
                                                            : CELL_MCU__BODY;
    }
    return true;
}

/** Takes a byte that is not of the body: of the head, or of the lines around chunks. Returns false if it is wrong. */
static bool cell_mcu__framing(cell_mcu_client *client, uint8_t byte) {
    cell_mcu__answer *answer = &client->answer;
    const int digit = cell_mcu__hex(byte);
    if (byte == '\r') return true;
    switch (answer->phase) {
        case CELL_MCU__CHUNK_START:
            answer->remaining = (uint32_t)digit;
            answer->phase = CELL_MCU__CHUNK_SIZE;
            return digit >= 0;
        case CELL_MCU__CHUNK_SIZE:
        case CELL_MCU__CHUNK_EXTENSION:
            if (byte == '\n') {
                answer->phase = answer->remaining > 0 ? CELL_MCU__BODY : CELL_MCU__TRAILER_START;
            } else if (byte == ';' || byte == ' ') {
                answer->phase = CELL_MCU__CHUNK_EXTENSION;
            } else if (answer->phase == CELL_MCU__CHUNK_SIZE) {
                if (digit < 0 || answer->remaining > UINT32_MAX >> 4) return false;
                answer->remaining = answer->remaining << 4 | (uint32_t)digit;
            }
            return true;
        case CELL_MCU__CHUNK_END: answer->phase = CELL_MCU__CHUNK_START; return byte == '\n';
        case CELL_MCU__TRAILER_START:
            answer->phase = byte == '\n' ? CELL_MCU__COMPLETE : CELL_MCU__TRAILER;
            return true;
        case CELL_MCU__TRAILER:
            if (byte == '\n') answer->phase = CELL_MCU__TRAILER_START;
            return true;
        default:
            if (byte != '\n') {
                cell_mcu__keep(client, (uint8_t)(byte >= 'A' && byte <= 'Z' ? byte | 0x20 : byte));
                return byte != 0;
            }
            cell_mcu__take(client);
            return cell_mcu__head_line(client);
    }
}

/** Gives the body's next byte, or returns END after the last. Each byte of the connection uses up one of `budget`. */
static cell_mcu_code cell_mcu__body_byte(cell_mcu_client *client, uint8_t *byte, uint32_t *budget) {
    cell_mcu__answer *answer = &client->answer;
    while (answer->phase != CELL_MCU__COMPLETE) {
        const bool ends_by_closing = answer->phase == CELL_MCU__BODY && !answer->is_chunked && !answer->has_length;
        if (answer->input_at == answer->input_end) {
            const long count = client->receive(client->context, answer->input, sizeof answer->input);
            if (count == 0) return CELL_MCU_TIMED_OUT;
            if (count < 0 || count > (long)sizeof answer->input) {
                return ends_by_closing ? CELL_MCU_END : CELL_MCU_DISCONNECTED;
            }
            answer->input_at = 0;
            answer->input_end = (uint8_t)count;
        }
        if ((*budget)-- == 0) return CELL_MCU_TOO_LONG;
        *byte = answer->input[answer->input_at++];
        if (answer->phase == CELL_MCU__BODY) {
            if (ends_by_closing || --answer->remaining > 0) return CELL_MCU_OK;
            answer->phase = answer->is_chunked ? CELL_MCU__CHUNK_END : CELL_MCU__COMPLETE;
            return CELL_MCU_OK;
        }
        if (!cell_mcu__framing(client, *byte)) return CELL_MCU_BAD_ANSWER;
    }
    return CELL_MCU_END;
}
