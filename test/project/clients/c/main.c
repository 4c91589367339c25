// The C program of the suite. `../README.md` has its commands.

// A system header comes first, as in many programs. After it no feature macro has an effect.
#include <stdio.h>

#include <assert.h>
#include <stdatomic.h>

#define NAMES_IMPLEMENTATION
#define SUITE_IMPLEMENTATION
#define TYPES_IMPLEMENTATION
#define VECTORS_IMPLEMENTATION
#include "names.h"
#include "suite.h"
#include "types.h"
#include "vectors.h"

#define PARAMS_MAX 255
#define THREADS_MAX 64

void run_own_case(const char *name);

// A call of any method.
struct call {
    const struct adapter *adapter;
    void *client, *stream;
    void *args[PARAMS_MAX];
    // The items of the stream parameter as hex, the next one, and the one that was handed out last.
    char *items;
    const char *next_item;
    long repeats_left;
    void *item;
    union {
        void *pointer;
        max_align_t copy[2];
    } result;
    cell_error *error;
};

// The driver writes one for each method.
struct adapter {
    const cell__method *method;
    void (*begin)(struct call *);
    bool (*next)(struct call *);
    void (*close)(struct call *);
};

struct client_kind {
    const char *name;
    const struct adapter *adapters;
    void *(*make)(const cell_options *);
    void *(*with_timeout)(void *, uint32_t);
    cell_code (*connect)(void *, cell_error **);
    void (*close)(void *);
    void (*free)(void *);
};

#define CLIENT_KIND(name)                                                                                              \
    static void *make_##name(const cell_options *options) {                                                            \
        return name##_client_new(options);                                                                             \
    }                                                                                                                  \
    static void *time_##name(void *client, uint32_t ms) {                                                              \
        return name##_client_with_timeout(client, ms);                                                                 \
    }                                                                                                                  \
    static cell_code connect_##name(void *client, cell_error **error) {                                                \
        return name##_client_connect(client, error);                                                                   \
    }                                                                                                                  \
    static void close_##name(void *client) {                                                                           \
        name##_client_close(client);                                                                                   \
    }                                                                                                                  \
    static void free_##name(void *client) {                                                                            \
        name##_client_free(client);                                                                                    \
    }                                                                                                                  \
    static const struct client_kind kind_##name = {#name,          adapters_of_##name, make_##name, time_##name,       \
                                                   connect_##name, close_##name,       free_##name};

// Appends the bytes of the hex up to the next comma. Returns what follows that.
static const char *unhex(const char *hex, cell__buffer *bytes) {
    for (; *hex && *hex != ','; hex += 2) {
        char digits[] = {hex[0], hex[1], 0};
        cell__put_bits(bytes, strtoul(digits, nullptr, 16), 1);
    }
    return *hex ? hex + 1 : hex;
}

static void *decoded(cell__buffer bytes, const cell__type *type) {
    cell__refusal refusal;
    void *value = cell__decode(bytes.data, bytes.length, type, nullptr, &refusal);
    if (!value) fprintf(stderr, "an argument%s: %s\n", refusal.place, refusal.problem);
    assert(value);
    free(bytes.data);
    return value;
}

static cell_next next_item(struct call *call, void *item) {
    if (!*call->next_item && call->repeats_left-- > 1) call->next_item = call->items;
    if (!*call->next_item) return CELL_NEXT_END;
    cell__buffer bytes = {};
    call->next_item = unhex(call->next_item, &bytes);
    cell_free(call->item);
    call->item = decoded(bytes, call->adapter->method->upload);
    memcpy(item, call->item, call->adapter->method->upload->size);
    return CELL_NEXT_ITEM;
}

#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
#include "adapters.h"

static const struct client_kind *kind;
static void *client;
static struct call *stream;

// The current command, with a NUL instead of each quote.
static cell__buffer command;

// The value of a key; NULL if the command lacks it.
static const char *field(const char *key) {
    const char *end = (const char *)command.data + command.length;
    for (const char *text = (const char *)command.data; text < end; text += strlen(text) + 1) {
        const char *next = text + strlen(text) + 1;
        if (next < end && *next == ':' && strcmp(text, key) == 0) return next[1] ? next + 1 : next + 2;
    }
    return nullptr;
}

static long number(const char *key, long otherwise) {
    return field(key) ? atol(field(key)) : otherwise;
}

static char *copy_of(const char *text) {
    return strcpy(malloc(strlen(text) + 1), text);
}

static void append_hex(cell__buffer *out, const cell__type *type, const void *value) {
    cell__buffer bytes = {};
    cell__refusal refusal;
    assert(cell__encode(&bytes, type, value, nullptr, &refusal));
    cell__append(out, "\"", 1);
    for (size_t at = 0; at < 2 * bytes.length; at++) {
        cell__append(out, &"0123456789abcdef"[bytes.data[at / 2] >> (at % 2 ? 0 : 4) & 15], 1);
    }
    cell__append(out, "\"", 1);
    free(bytes.data);
}

static void print_error(const cell_error *error) {
    printf("{\"error\":{\"code\":\"%s\",\"message\":\"", cell_code_name(error->code));
    for (const unsigned char *at = (const unsigned char *)error->message; *at; at++) {
        printf(*at < ' ' || *at == '"' || *at == '\\' ? "\\u%04x" : "%c", *at);
    }
    printf("\",\"retryable\":%s", error->retryable ? "true" : "false");
    if (error->data.kind != CELL_NULL) {
        cell__buffer data = {};
        append_hex(&data, &cell__unknown, &error->data);
        printf(",\"data\":%.*s", (int)data.length, (const char *)data.data);
        free(data.data);
    }
    puts("}}");
}

static void read_arguments(struct call *call, const char *hex) {
    const cell__method *method = call->adapter->method;
    for (size_t index = 0; index < method->param_count; index++) {
        const cell__field *param = &method->params[index];
        cell__buffer bytes = {};
        if (param->flags & CELL__REST) {
            size_t count = *hex != 0;
            for (const char *at = hex; *at; at++) count += *at == ',';
            cell__put_header(&bytes, CELL__LIST, count);
            while (*hex) hex = unhex(hex, &bytes);
        } else if (*hex == '-' || (param->flags & CELL__NULLABLE && strncmp(hex, "c0", 2) == 0)) {
            hex += strcspn(hex, ",");
            hex += *hex == ',';
        } else {
            hex = unhex(hex, &bytes);
        }
        if (bytes.data) call->args[index] = decoded(bytes, param->type);
    }
}

// Arguments and the client with the timeout are freed at once: a stream must not need them.
static struct call *begin_call(void) {
    struct call *call = calloc(1, sizeof *call);
    for (call->adapter = kind->adapters; strcmp(call->adapter->method->name, field("method")) != 0;) call->adapter++;
    call->client = kind->with_timeout(client, (uint32_t)number("timeoutMs", 0));
    call->next_item = call->items = copy_of(field("items") ? field("items") : "");
    call->repeats_left = number("repeat", 1);
    read_arguments(call, field("args"));
    call->adapter->begin(call);
    kind->free(call->client);
    for (size_t index = 0; index < PARAMS_MAX; index++) cell_free(call->args[index]);
    return call;
}

static void end_call(struct call *call) {
    if (!call) return;
    if (call->stream) call->adapter->close(call);
    cell_free(call->item);
    free(call->items);
    free(call);
}

static void take_result(struct call *call, cell__buffer *out) {
    const cell__method *method = call->adapter->method;
    append_hex(out, method->result, method->is_result_copied ? (void *)&call->result : call->result.pointer);
    if (!method->is_result_copied) cell_free(call->result.pointer);
}

static cell_error *take_items(cell__buffer *out) {
    cell__append(out, "[", 1);
    for (long left = number("count", 0); left > 0 && stream->adapter->next(stream); left--) {
        if (out->length > 1) cell__append(out, ",", 1);
        take_result(stream, out);
    }
    cell__append(out, "]", 1);
    return stream->error;
}

static struct worker {
    pthread_t thread;
    SuiteClient *client;
    char *key;
    long calls;
    cell_error *error;
} hanger, loaders[THREADS_MAX];
static long loader_count;
static atomic_bool is_loading;

static void *hang(void *unused) {
    assert(suite_hang(hanger.client, cell_str(hanger.key), nullptr) == CELL_CANCELLED);
    return unused;
}

static void *load(void *own) {
    struct worker *loader = own;
    double index = (double)(loader - loaders), sum;
    while (suite_add(loader->client, index, (double)loader->calls, &sum, &loader->error) == CELL_OK) {
        assert(sum == index + (double)loader->calls++);
        if (!is_loading) break;
    }
    return nullptr;
}

static cell_error *unload(cell__buffer *out) {
    cell_error *error = nullptr;
    long calls = 0;
    is_loading = false;
    for (struct worker *loader = loaders; loader < loaders + loader_count; loader++) {
        pthread_join(loader->thread, nullptr);
        calls += loader->calls;
        if (error) cell_free(loader->error);
        if (!error) error = loader->error;
    }
    char text[24];
    cell__append(out, text, (size_t)snprintf(text, sizeof text, "%ld", calls));
    return error;
}

static void open_client(void) {
    const struct client_kind *kinds[] = {&kind_names, &kind_suite, &kind_types, &kind_vectors}, **next = kinds;
    if (client) kind->close(client);
    if (client) kind->free(client);
    while (strcmp((*next)->name, field("client")) != 0) next++;
    kind = *next;
    client = kind->make(&(cell_options){.service = field("service"), .home = field("home")});
}

static bool is(const char *name) {
    return strcmp(field("do"), name) == 0;
}

// Appends the value of `ok`, unless that is true.
static cell_error *perform(cell__buffer *out) {
    cell_error *error = nullptr;
    if (is("open")) open_client();
    if (is("connect")) kind->connect(client, &error);
    if (is("close")) kind->close(client);
    if (is("call")) {
        struct call *call = begin_call();
        if (!(error = call->error)) take_result(call, out);
        end_call(call);
    }
    if (is("stream") || is("leave")) {
        end_call(stream);
        stream = is("stream") ? begin_call() : nullptr;
    }
    if (is("take")) error = take_items(out);
    if (is("start")) {
        hanger = (struct worker){.client = suite_client_with_timeout(client, 0), .key = copy_of(field("key"))};
        pthread_create(&hanger.thread, nullptr, hang, nullptr);
    }
    if (is("cancel")) {
        suite_client_cancel(hanger.client);
        pthread_join(hanger.thread, nullptr);
        suite_client_free(hanger.client);
        free(hanger.key);
    }
    if (is("load")) {
        is_loading = true;
        for (loader_count = 0; loader_count < number("threads", 0); loader_count++) {
            loaders[loader_count] = (struct worker){.client = client};
            pthread_create(&loaders[loader_count].thread, nullptr, load, &loaders[loader_count]);
        }
    }
    if (is("unload")) error = unload(out);
    if (is("own")) run_own_case(field("name"));
    return error;
}

int main(void) {
    for (int byte; (byte = getchar()) != EOF;) {
        cell__put_bits(&command, byte == '"' || byte == '\n' ? 0 : (unsigned)byte, 1);
        if (byte != '\n') continue;
        cell__buffer out = {};
        cell_error *error = perform(&out);
        if (out.length == 0) cell__append(&out, "true", 4);
        if (error) print_error(error);
        if (!error) printf("{\"ok\":%.*s}\n", (int)out.length, (const char *)out.data);
        fflush(stdout);
        cell_free(error);
        free(out.data);
        command.length = 0;
    }
    end_call(stream);
    if (client) kind->free(client);
    free(command.data);
    return 0;
}
