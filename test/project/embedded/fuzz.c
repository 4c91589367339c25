// Gives the client of kinds.ts scripted and mutated answers: `fuzz ROUNDS SEED JSON`, where JSON is a result of
// `sample`. The buffer and the result are on the heap in their exact sizes, so that the sanitizers see any overrun.
#define KINDS_IMPLEMENTATION
#include "kinds.h"

#include "check.h"

#define OK_HEAD "HTTP/1.1 200 OK\r\n"
#define TEXT_MAX 65536

static char answer[8 * TEXT_MAX], request[TEXT_MAX];
static size_t answer_length, answer_at, request_length;
/** The result of `receive` after the answer. A positive one repeats the answer's last byte for ever. */
static long ending;
static bool pauses;
static uint64_t state;
static cell_mcu_client client;

static uint64_t random_bits(void) {
    state ^= state << 13;
    state ^= state >> 7;
    return state ^= state << 17;
}

static size_t below(size_t limit) {
    return (size_t)(random_bits() >> 16) % limit;
}

static long send_some(void *context, const uint8_t *data, size_t size) {
    if (context) return *(long *)context;
    size = 1 + below(size);
    memcpy(request + request_length, data, size);
    request[request_length += size] = 0;
    return (long)size;
}

static long receive_some(void *context, uint8_t *data, size_t size) {
    (void)context;
    if (pauses && below(2)) return 0;
    *data = (uint8_t)answer[answer_length - (answer_length > 0)];
    if (answer_at == answer_length) return ending;
    size = 1 + below(size < answer_length - answer_at ? size : answer_length - answer_at);
    memcpy(data, answer + answer_at, size);
    answer_at += size;
    return (long)size;
}

static cell_mcu_client *answering(const char *text, size_t buffer_size) {
    free(client.buffer);
    client = (cell_mcu_client){.send = send_some, .receive = receive_some, .host = "h", .buffer_size = buffer_size};
    client.buffer = malloc(buffer_size);
    answer_length = (size_t)sprintf(answer, "%s", text);
    answer_at = request_length = 0;
    return &client;
}

/** Appends a body in chunks of random sizes, as a proxy may send it. */
static void append_chunks(const char *body, size_t length) {
    answer_length += (size_t)sprintf(answer + answer_length, "transfer-ENCODING: Chunked\r\n\r\n");
    for (size_t at = 0, size; at < length; at += size) {
        size = 1 + below(length - at < 40 ? length - at : 40);
        answer_length += (size_t)sprintf(answer + answer_length, below(2) ? "%zx\r\n" : "%zX;a=b\r\n", size);
        memcpy(answer + answer_length, body + at, size);
        answer_length += size + (size_t)sprintf(answer + answer_length + size, "\r\n");
    }
    answer_length += (size_t)sprintf(answer + answer_length, below(2) ? "0\r\n\r\n" : "0\r\nA: b\r\n\r\n");
}

static void scripted(void) {
    static const struct {
        const char *answer;
        long ending;
        cell_mcu_code code;
        bool is_ready;
    } cases[] = {
        {"HTTP/1.1 100 Continue\r\n\r\n" OK_HEAD "Content-Length: 2\r\n\r\n12", 0, CELL_MCU_OK, true},
        {OK_HEAD "Connection: close\r\nContent-Length: 2\r\n\r\n12", 0, CELL_MCU_OK, false},
        {"HTTP/1.0 200 OK\r\n\r\n12\n", -1, CELL_MCU_OK, false},
        {"HTTP/1.0 200 OK\r\n\r\n12", -1, CELL_MCU_DISCONNECTED, false},
        {OK_HEAD "Content-Length: 3\r\n\r\n12", -1, CELL_MCU_DISCONNECTED, false},
        {OK_HEAD "Content-Length: 3\r\n\r\n12", 0, CELL_MCU_TIMED_OUT, false},
        {OK_HEAD "Content-Length: 3\r\n\r\n12x", 0, CELL_MCU_BAD_ANSWER, true},
        {OK_HEAD "Content-Length: 4\r\n\r\ntrue", 0, CELL_MCU_BAD_ANSWER, true},
        {OK_HEAD "Content-Length: 4294967298\r\n\r\n12", 0, CELL_MCU_BAD_ANSWER, false},
        {OK_HEAD "Transfer-Encoding: chunked\r\n\r\n100000002\r\n12", 0, CELL_MCU_BAD_ANSWER, false},
        {OK_HEAD "Endless: a", 1, CELL_MCU_TOO_LONG, false},
        {OK_HEAD "\r\n[", 1, CELL_MCU_TOO_LONG, false},
        {"SSH-2.0\r\n", 0, CELL_MCU_BAD_ANSWER, false},
        {"HTTP/1.1 502 Bad Gateway\r\nContent-Length: 6\r\n\r\n<html>", 0, CELL_MCU_UNAVAILABLE, true},
    };
    const KindsF64List terms = {0};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        double sum = 12;
        ending = cases[i].ending;
        const cell_mcu_code code = kinds_sum(answering(cases[i].answer, 64), &terms, &sum);
        if (code != cases[i].code) fprintf(stderr, "%s: %d\n", cases[i].answer, code);
        CHECK(code == cases[i].code && sum == 12 && cell_mcu_is_ready(&client) == cases[i].is_ready);
    }
    answering("", 64)->context = &(long){0};
    CHECK(kinds_nothing(&client) == CELL_MCU_TIMED_OUT && kinds_nothing(&client) == CELL_MCU_BAD_CALL);
    answering("", 64)->host = "h\nA: b";
    CHECK(kinds_nothing(&client) == CELL_MCU_BAD_CALL && request_length == 0);
    answering("", 64)->path = "/a HTTP/1.1";
    CHECK(kinds_nothing(&client) == CELL_MCU_BAD_CALL && request_length == 0);
    CHECK(kinds_nothing(answering("", 63)) == CELL_MCU_BAD_CALL);
    answering("", 64)->path = "/api";
    CHECK(kinds_nothing(&client) == CELL_MCU_TIMED_OUT && strncmp(request, "POST /api/nothing ", 18) == 0);
}

/** The sanitizers do not see an overrun inside a struct. So this makes a full value of the sample one longer. */
static void exceed(const char *sample, const char *part, const char *longer) {
    static char body[TEXT_MAX];
    static KindsAll all;
    const char *at = strstr(sample, part);
    CHECK(at != NULL);
    answering(OK_HEAD, 2048);
    append_chunks(body, (size_t)sprintf(body, "%.*s%s%s", (int)(at - sample), sample, longer, at + strlen(part)));
    CHECK(kinds_sample(&client, true, &all) == CELL_MCU_TOO_LONG);
}

/** The C library judges both directions of the conversion, for doubles and for floats. */
static void convert(void) {
    char text[64];
    for (size_t size = 4; size <= 8; size += 4) {
        uint8_t ours[8];
        const int range = below(2) ? 30 : size == 4 ? 60 : 350;
        const unsigned long long digits = random_bits() >> below(64);
        sprintf(text, "%llue%d", digits, (int)below(2 * (size_t)range) - range);
        const double wide = strtod(text, NULL);
        const float narrow = strtof(text, NULL);
        CHECK(cell_mcu__read_float(text, size, ours) == CELL_MCU_OK);
        CHECK(memcmp(ours, size == 4 ? (const void *)&narrow : (const void *)&wide, size) == 0);
        if (cell_mcu__load(ours, size) == CELL_MCU__INFINITY(size)) continue;
        int power;
        const unsigned long long written = cell_mcu__to_decimal(cell_mcu__load(ours, size), &power, size);
        sprintf(text, "%llue%d", written, power);
        CHECK(size == 4 ? (float)strtod(text, NULL) == narrow : strtod(text, NULL) == wide);
    }
}

static size_t mutate(char *text, size_t length) {
    // clang-format off
    static const char *const words[] = {
        "\\u0000", "\\ud83e", "\\udd91", "\\u00e9", "\\", "\"", "null", "1e99999999999", "-", ".", ",", ":", "\n",
        "99999999999999999999999", "[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[", "{}", "[]", "\r\n", "\"x\":{\"y\":[1]},"};
    // clang-format on
    for (size_t edits = 1 + below(3); edits > 0 && length > 0; edits--) {
        const size_t at = below(length), kind = below(8);
        const char *word = words[below(sizeof words / sizeof *words)];
        size_t size = 1 + below(length - at < 200 ? length - at : 200);
        if (kind == 0) text[at] = (char)below(256);
        if (kind == 1) text[at] = (char)('0' + below(10));
        if (kind == 2) length = at;
        if (kind == 3) memmove(text + at, text + at + size, (length -= size) - at);
        if (kind < 4) continue;
        if (kind > 5) size = strlen(word);
        memmove(text + at + size, text + at, length - at);
        if (kind > 5) memcpy(text + at, word, size);
        length += size;
    }
    return length;
}

/** Returns whether a result was accepted. An answer that is only cut into chunks and paused must be. */
static bool exchange(const char *sample) {
    static const char error[] = "{\"code\":\"ABORTED\",\"message\":\"a \\u00e9 b\",\"data\":null}";
    static char body[TEXT_MAX];
    const size_t form = below(4), damage = below(4);
    const bool is_stream = form == 0, is_error = form == 1;
    const char *events = "id: open\n\n: waiting\n\ndata: {\"error\":\"e\"}\n\nevent: error\ndata: %s\n\n";
    const size_t length = (size_t)sprintf(body, is_stream ? events : "%s\n", is_stream || is_error ? error : sample);
    answering(is_error ? "HTTP/1.1 409 Conflict\r\n" : OK_HEAD, damage > 0 && below(4) == 0 ? 64 + below(999) : 2048);
    append_chunks(body, damage > 1 ? mutate(body, length) : length);
    if (damage == 1) answer_length = mutate(answer, answer_length);
    ending = -1;
    pauses = is_stream;
    KindsAll *all = malloc(sizeof *all);
    KindsItemsItem *item = malloc(sizeof *item);
    cell_mcu_code code = is_stream ? kinds_items(&client, true) : kinds_sample(&client, true, all);
    size_t items = 0;
    while (client.answer.method) items += (code = kinds_items_next(&client, item)) == CELL_MCU_OK;
    CHECK(strlen(client.message) < client.buffer_size);
    if (damage == 0) CHECK(code == (form < 2 ? CELL_MCU_ABORTED : CELL_MCU_OK) && items == is_stream);
    if (damage == 0) CHECK(cell_mcu_is_ready(&client) && strcmp(client.message, form < 2 ? "a é b" : "") == 0);
    // The encoder checks every bound, so it refuses a result that the decoder has let grow beyond one.
    if (code == CELL_MCU_OK) CHECK(kinds_matches(answering("", 64), true, all, NULL) == CELL_MCU_DISCONNECTED);
    free(all);
    free(item);
    return code == CELL_MCU_OK;
}

int main(int count, char **args) {
    CHECK(count == 4);
    state = strtoull(args[2], NULL, 10) * 2654435761u + 1;
    scripted();
    exceed(args[3], "名前名前", "名前名前a");
    exceed(args[3], "名前名前", "名前名a\\u540d");
    exceed(args[3], ",100]", ",100,1]");
    exceed(args[3], "==\"]", "A=\"]");
    long accepted = 0;
    for (long round = atol(args[1]); round > 0; round--) {
        convert();
        accepted += exchange(args[3]);
    }
    printf("%ld\n", accepted);
    free(client.buffer);
    return 0;
}
