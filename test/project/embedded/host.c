// Calls kinds.ts through a real gateway: `host PORT TOKEN BYTES`. Each callback moves at most BYTES at a time.
#define _POSIX_C_SOURCE 200809L
#define KINDS_IMPLEMENTATION
#include "kinds.h"

#include "check.h"
#include <arpa/inet.h>
#include <poll.h>
#include <unistd.h>

static int connection = -1, port, wait_ms = 60000;
static size_t step;
static char buffer[2048];
static cell_mcu_client client;

static long send_some(void *context, const uint8_t *data, size_t size) {
    return write(*(int *)context, data, size < step ? size : step);
}

static long receive_some(void *context, uint8_t *data, size_t size) {
    struct pollfd wanted = {*(int *)context, POLLIN, 0};
    if (poll(&wanted, 1, wait_ms) == 0) return 0;
    const long count = read(wanted.fd, data, size < step ? size : step);
    return count > 0 ? count : -1;
}

static void reconnect(void) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    if (connection >= 0) close(connection);
    connection = socket(AF_INET, SOCK_STREAM, 0);
    CHECK(connect(connection, (struct sockaddr *)&address, sizeof address) == 0);
    cell_mcu_reset(&client);
}

static void expect(int line, cell_mcu_code found, cell_mcu_code expected) {
    if (found == expected) return;
    fprintf(stderr, "line %d: expected code %d, found %d: %s\n", line, expected, found, client.message);
    exit(1);
}
#define EXPECT(call, code) expect(__LINE__, call, CELL_MCU_##code)

static void values(void) {
    static KindsAll all;
    bool matches;
    for (int is_full = 0; is_full < 2; is_full++) {
        EXPECT(kinds_sample(&client, is_full, &all), OK);
        EXPECT(kinds_matches(&client, is_full, &all, &matches), OK);
        CHECK(matches && all.has_maybe == is_full && all.has_either == is_full && all.has_unset == is_full);
    }
    CHECK(all.flag && all.small.item0 == -128 && all.small.item5 == UINT32_MAX && all.wide.item0 == INT64_MIN);
    CHECK(all.single == 21.3f && all.numbers.items[0] == 0.1 && all.numbers.items[3] == 1e23);
    CHECK(strcmp(all.label, "名前名前") == 0 && all.blobs.items[2].length == 2 && all.blobs.items[2].data[1] == 252);
    CHECK(all.dates.items[0] == 1709210096789 && all.colors.items[0] == KINDS_COLOR_GREEN);
    CHECK(all.commands.items[0].kind == KINDS_COMMAND_SAY && all.commands.items[0].as.say.note[0] == 'l');
    CHECK(all.by_name.count == 2 && all.by_name.items[1].value == 2 && !all.either.has_value);
    all.numbers.items[0] = 0.10000000000000002;
    EXPECT(kinds_matches(&client, true, &all, &matches), OK);
    CHECK(!matches);
    all.numbers.count = 13;
    EXPECT(kinds_matches(&client, true, &all, &matches), BAD_CALL);
}

static void parameters(void) {
    KindsString text;
    KindsU8OrNull half;
    KindsU8List list;
    double sum;
    EXPECT(kinds_repeat(&client, "ab", NULL, text), OK);
    CHECK(strcmp(text, "ab") == 0);
    EXPECT(kinds_repeat(&client, "ab", &(uint32_t){32}, text), OK);
    EXPECT(kinds_repeat(&client, "a", &(uint32_t){65}, text), TOO_LONG);
    EXPECT(kinds_repeat(&client, "a", &(uint32_t){5000}, text), TOO_LONG);
    EXPECT(kinds_sum(&client, &(KindsF64List){2, {1.5, 2}}, &sum), OK);
    CHECK(sum == 3.5);
    EXPECT(kinds_count(&client, &(KindsU8List){1, {8}}, &list), OK);
    EXPECT(kinds_count(&client, &(KindsU8List){1, {9}}, &list), TOO_LONG);
    EXPECT(kinds_half(&client, &(uint8_t){8}, &half), OK);
    CHECK(half.has_value && half.value == 4);
    EXPECT(kinds_half(&client, NULL, &half), OK);
    CHECK(!half.has_value);
    EXPECT(kinds_nothing(&client), OK);
}

static void errors(void) {
    const char *token = client.token;
    EXPECT(kinds_fail(&client, KINDS_CODE_NOT_FOUND, 2), NOT_FOUND);
    CHECK(strcmp(client.message, "éé") == 0 && client.status == 404);
    EXPECT(kinds_repeat(&client, client.message, NULL, NULL), BAD_CALL);
    EXPECT(kinds_fail(&client, KINDS_CODE_FAILED_PRECONDITION, 3000), FAILED_PRECONDITION);
    EXPECT(kinds_fail(&client, KINDS_CODE_DATA_LOSS, 1), DATA_LOSS);
    client.token = "a\r\nX-Injected: 1";
    EXPECT(kinds_nothing(&client), BAD_CALL);
    client.token = NULL;
    EXPECT(kinds_nothing(&client), UNAUTHENTICATED);
    reconnect();
    EXPECT(kinds_silence(&client), OK);
    EXPECT(kinds_silence_next(&client, NULL), UNAUTHENTICATED);
    client.token = token;
    reconnect();
}

static void streams(void) {
    KindsItemsItem item;
    uint8_t number;
    for (int fails = 0; fails < 2; fails++) {
        EXPECT(kinds_items(&client, fails), OK);
        EXPECT(kinds_nothing(&client), BAD_CALL);
        EXPECT(kinds_silence_next(&client, &number), BAD_CALL);
        EXPECT(kinds_items_next(&client, &item), OK);
        CHECK(strcmp(item.error, "first") == 0);
        cell_mcu_code code;
        while ((code = kinds_items_next(&client, &item)) == CELL_MCU_NO_ITEM) continue;
        EXPECT(code, TOO_LONG);
        EXPECT(kinds_items_next(&client, &item), OK);
        expect(__LINE__, kinds_items_next(&client, &item), fails ? CELL_MCU_ABORTED : CELL_MCU_END);
        CHECK(strcmp(client.message, fails ? "stopped" : "") == 0 && cell_mcu_is_ready(&client));
    }
    EXPECT(kinds_silence(&client), OK);
    EXPECT(kinds_silence_next(&client, &number), OK);
    wait_ms = 0;
    EXPECT(kinds_silence_next(&client, &number), NO_ITEM);
}

int main(int count, char **args) {
    CHECK(count == 4);
    port = atoi(args[1]);
    step = (size_t)atoi(args[3]);
    client = (cell_mcu_client){.send = send_some, .receive = receive_some, .context = &connection, .buffer = buffer};
    client.buffer_size = sizeof buffer;
    client.host = "127.0.0.1";
    client.token = args[2];
    reconnect();
    values();
    parameters();
    errors();
    streams();
    return 0;
}
