// Cases that use the clients as a C program does. A case that fails aborts, and the sanitizer finds what leaks.
#include "suite.h"
#include "types.h"

#include <assert.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

static TypesClient *types;
static SuiteClient *suite;

static void structs(void) {
    TypesAddress home = {.street = cell_str("St James's Square"), .has_city = true, .city = {"Lon\0don", 7}};
    TypesPerson ada = {.name = cell_str("Ada"), .born = -4861728000001, .addresses = {&home, 1}}, *back;
    assert(types_person(types, &ada, &back, nullptr) == CELL_OK);
    assert(strcmp(back->name.data, "Ada") == 0 && back->born == ada.born && !back->has_contact);
    const TypesAddress *address = &back->addresses.items[0];
    assert(back->addresses.count == 1 && address->has_city && address->city.length == 7 && !address->has_country);
    cell_free(back);

    TypesPoint *mirrored;
    assert(types_mirror(types, &(TypesPoint){.x = 1.5, .y = -2}, &mirrored, nullptr) == CELL_OK);
    assert(mirrored->x == -1.5 && mirrored->y == 2);
    cell_free(mirrored);

    TypesSumResult *sum;
    TypesDoubleList values = {(double[]){1, 2}, 2};
    assert(types_sum(types, cell_str("m"), &(double){2}, values, &sum, nullptr) == CELL_OK && sum->total == 6);
    cell_free(sum);
    assert(types_sum(types, cell_str("m"), nullptr, values, &sum, nullptr) == CELL_OK && sum->total == 3);
    cell_free(sum);

    cell_bigint least;
    assert(types_huge(types, (cell_bigint){true, UINT64_C(1) << 63}, &least, nullptr) == CELL_OK);
    assert(least.is_negative && least.magnitude == UINT64_C(1) << 63);
    assert(types_text(types, cell_str("the result is not wanted"), nullptr, nullptr) == CELL_OK);
}

static void unions(void) {
    TypesShape *shape;
    TypesShape rectangle = {TYPES_SHAPE_RECTANGLE, .rectangle = {.width = 2, .height = 3}};
    assert(types_shape(types, &rectangle, &shape, nullptr) == CELL_OK);
    assert(shape->kind == TYPES_SHAPE_RECTANGLE && shape->rectangle.height == 3);
    cell_free(shape);

    TypesNullableColor color;
    assert(types_color(types, nullptr, &color, nullptr) == CELL_OK && !color.has_value);
    assert(types_color(types, &(TypesColor){TYPES_COLOR_GREEN}, &color, nullptr) == CELL_OK);
    assert(color.has_value && color.value == TYPES_COLOR_GREEN);

    cell_entry id = {{CELL_STRING, .string = cell_str("id")}, {CELL_NUMBER, .number = 7}};
    cell_error *error;
    assert(suite_fail(suite, cell_str("gone"), &(cell_value){CELL_MAP, .map = {&id, 1}}, &error) == CELL_NOT_FOUND);
    assert(strcmp(error->message, "gone") == 0 && error->may_have_started);
    assert(cell_get(&error->data, "id")->number == 7 && !cell_get(cell_get(&error->data, "other"), "id"));
    cell_free(error);
}

static cell_error *refusal;

static void assert_refused(cell_code code, const char *words) {
    if (code != CELL_INVALID_ARGUMENT || !strstr(refusal->message, words) || refusal->may_have_started) {
        fprintf(stderr, "expected %s, found %s\n", words, refusal ? refusal->message : "no error");
        abort();
    }
    cell_free(refusal);
}

static void misfits(void) {
    // A closed client could send nothing.
    types_client_close(types);
    TypesAddress addresses[] = {{.street = cell_str("a")}, {.street = cell_str("gr\xf6\xdf")}};
    TypesPerson person = {.addresses = {addresses, 2}}, *result = &person;
    assert_refused(types_person(types, &person, &result, &refusal), "args[0].addresses[1].street: expected UTF-8");
    assert(result == nullptr);
    assert_refused(types_person(types, &(TypesPerson){.born = INT64_MIN}, nullptr, &refusal), "args[0].born:");
    assert_refused(types_person(types, nullptr, nullptr, &refusal), "args[0]: expected Person, found NULL");
    assert_refused(types_text(types, (cell_string){nullptr, 3}, nullptr, &refusal), "args[0]: expected a pointer");
    assert_refused(types_list(types, (TypesStringList){nullptr, 1}, nullptr, &refusal), "args[0]: expected a pointer");
    assert_refused(types_bytes(types, (cell_bytes){(const uint8_t *)"", SIZE_MAX}, nullptr, &refusal), "args[0]:");
    assert_refused(types_direction(types, (TypesDirection)4, nullptr, &refusal), "args[0]: expected a constant");
    assert_refused(types_shape(types, &(TypesShape){.kind = (TypesShapeKind)3}, nullptr, &refusal), "args[0]:");
    assert_refused(types_huge(types, (cell_bigint){true, UINT64_MAX}, nullptr, &refusal), "at most 64 bits");

    TypesDoubleDateEntry zeros[] = {{0.0, 0}, {2, 0}, {-0.0, 0}}, late = {2, INT64_MAX};
    assert_refused(types_map(types, (TypesDoubleDateMap){zeros, 3}, nullptr, &refusal),
                   "args[0]: expected each key once");
    assert_refused(types_map(types, (TypesDoubleDateMap){&late, 1}, nullptr, &refusal), "args[0].get(2):");
    TypesStringU32Entry proto = {cell_str("__proto__"), 1};
    assert_refused(types_dictionary(types, (TypesStringU32Map){&proto, 1}, nullptr, &refusal),
                   "args[0]: expected no key");
    TypesAttributes twice = {.others = {&(TypesStringStringEntry){.key = cell_str("id")}, 1}};
    assert_refused(types_attributes(types, &twice, nullptr, &refusal), "args[0]: expected each key once");
    cell_value cycle = {CELL_ARRAY, .array = {&cycle, 1}};
    assert_refused(types_anything(types, &cycle, nullptr, &refusal), "at most 128 levels");
}

// Has one word at a time, and none after "end".
static cell_next next_word(void *context, cell_string *item) {
    const char **word = context;
    if (!*word) return CELL_NEXT_LATER;
    if (strcmp(*word, "end") == 0) return CELL_NEXT_END;
    *item = cell_str(*word);
    *word = nullptr;
    return CELL_NEXT_ITEM;
}

static void ping_pong(void) {
    const char *word = "a";
    SuitePrefixedStream *stream = suite_prefixed(suite, cell_str(">"), next_word, &word);
    cell_string *answer, *previous = nullptr;
    cell_error *error;
    while (suite_prefixed_next(stream, &answer, &error)) {
        cell_free(previous);
        previous = answer;
        word = answer->length < 4 ? answer->data : "end";
    }
    assert(!error && !answer && strcmp(previous->data, ">>>a") == 0);
    assert(!suite_prefixed_next(stream, &answer, &error) && !error);
    suite_prefixed_close(stream);
    cell_free(previous);
}

static cell_next next_until_failure(void *left, double *item) {
    *item = 1;
    return --*(int *)left > 0 ? CELL_NEXT_ITEM : CELL_NEXT_CANCEL;
}

static void broken_items(void) {
    assert(suite_total(suite, next_until_failure, &(int){3}, nullptr, nullptr, nullptr) == CELL_CANCELLED);
    const char *word = "\xff";
    SuitePrefixedStream *stream = suite_prefixed(suite, cell_str(""), next_word, &word);
    cell_error *error;
    assert(!suite_prefixed_next(stream, nullptr, &error));
    assert(error->code == CELL_INVALID_ARGUMENT && strstr(error->message, "item: expected UTF-8"));
    cell_free(error);
    suite_prefixed_close(stream);
    assert(suite_add(suite, 1, 2, nullptr, nullptr) == CELL_OK);
}

static cell_next next_of_stream(void *stream, double *item) {
    uint32_t number;
    if (!suite_count_next(stream, &number, nullptr)) return CELL_NEXT_END;
    *item = number;
    return CELL_NEXT_ITEM;
}

static void piped(void) {
    SuiteCountStream *numbers = suite_count(suite, 15000, nullptr);
    double total;
    assert(suite_total(suite, next_of_stream, numbers, nullptr, &total, nullptr) == CELL_OK && total == 112492500);
    suite_count_close(numbers);
}

static void stream_outlives_client(void) {
    TypesClient *client = types_client_new(nullptr);
    TypesCountdownStream *read = types_countdown(client, 2), *unread = types_countdown(client, 2);
    types_client_free(client);
    uint8_t number;
    assert(types_countdown_next(read, &number, nullptr) && number == 2);
    types_countdown_close(read);
    types_countdown_close(unread);
}

static void *hang(void *key) {
    assert(suite_hang(suite, cell_str(key), nullptr) == CELL_CANCELLED);
    return nullptr;
}

static void close_while_waiting(void) {
    char key[32];
    snprintf(key, sizeof key, "c %d", (int)getpid());
    pthread_t waiter;
    pthread_create(&waiter, nullptr, hang, key);
    for (SuiteState state = SUITE_STATE_UNSEEN; state != SUITE_STATE_RUNNING;) {
        assert(suite_state(suite, cell_str(key), &state, nullptr) == CELL_OK);
    }
    suite_client_close(suite);
    pthread_join(waiter, nullptr);
}

static void forked(void) {
    const char *word = "a";
    SuitePrefixedStream *stream = suite_prefixed(suite, cell_str(">"), next_word, &word);
    assert(suite_prefixed_next(stream, nullptr, nullptr));
    word = "b";
    if (fork() == 0) {
        cell_error *error;
        assert(suite_add(suite_client_with_timeout(suite, 1), 1, 2, nullptr, &error) == CELL_FAILED_PRECONDITION);
        assert(!error->may_have_started && suite_client_connect(suite, nullptr) == CELL_FAILED_PRECONDITION);
        assert(!suite_prefixed_next(stream, nullptr, &error) && error->code == CELL_FAILED_PRECONDITION);
        suite_prefixed_close(stream);
        suite_client_cancel(suite);
        suite_client_close(suite);
        suite_client_free(suite);
        _exit(suite_add(suite_client_new(nullptr), 1, 2, nullptr, nullptr) != CELL_OK);
    }
    int status;
    assert(wait(&status) > 0 && status == 0);
    assert(suite_prefixed_next(stream, nullptr, nullptr));
    suite_prefixed_close(stream);
}

static void without_memory(void) {
    cell_error *error;
    assert(suite_add(suite_client_with_timeout(nullptr, 1), 1, 2, nullptr, &error) == CELL_RESOURCE_EXHAUSTED);
    cell_free(error);
    SuiteCountStream *stream = suite_count(nullptr, 1, nullptr);
    assert(!suite_count_next(stream, nullptr, &error) && error->code == CELL_RESOURCE_EXHAUSTED);
    cell_free(error);
    suite_count_close(stream);
    suite_client_free(nullptr);
}

static const struct {
    const char *name;
    void (*run)(void);
} cases[] = {
    {"structs, flags and dates", structs},
    {"unions, enums and values without a type", unions},
    {"values that C has and the wire has not", misfits},
    {"a stream that answers each item before the next is made", ping_pong},
    {"an item that does not fit, and a function that fails", broken_items},
    {"a stream of one call is the parameter of another", piped},
    {"a stream outlives its client", stream_outlives_client},
    {"close ends a call that another thread waits for", close_while_waiting},
    {"a child process cannot use or harm the client of its parent", forked},
    {"a client that could not be made fails its calls", without_memory},
};

void run_own_case(const char *name) {
    size_t index = 0;
    while (strcmp(cases[index].name, name) != 0) index++;
    types = types_client_new(nullptr);
    suite = suite_client_new(nullptr);
    cases[index].run();
    types_client_free(types);
    suite_client_free(suite);
}
