// Finds the sockets of a service in the folder `run` of a home (section 1 of the protocol).
#pragma once

#include "error.h"

#define CELL__AGENT "nucleus"
#define CELL__PATH_BYTES_MAX 4096
// The name of a file, with its NUL.
#define CELL__NAME_BYTES_MAX 256

typedef struct cell__path {
    char text[CELL__PATH_BYTES_MAX];
} cell__path;

typedef struct cell__instance {
    char socket[CELL__NAME_BYTES_MAX];
    bool is_own_species;
    unsigned long release;
    uint64_t chance;
} cell__instance;

// False if the path is too long.
static bool cell__join(cell__path *path, const char *folder, const char *name) {
    int length = snprintf(path->text, sizeof path->text, "%s/%s", folder, name);
    return length >= 0 && (size_t)length < sizeof path->text;
}

// Without a home it is that of $CELL_HOME, or else ~/.cell. A path that is too long becomes empty, and is not found.
static void cell__run_folder(cell__path *folder, const char *home) {
    if (!home || !*home) home = getenv("CELL_HOME");
    bool is_default = !home || !*home;
    if (is_default) home = getenv("HOME");
    if (!home || !*home) {
        const struct passwd *user = getpwuid(geteuid());
        home = user ? user->pw_dir : "";
    }
    if (!cell__join(folder, home, is_default ? ".cell/run" : "run")) folder->text[0] = 0;
}

// Whether a comma-separated list, which may be NULL, has the service.
static bool cell__is_listed(const char *service, const char *list) {
    while (list && *list) {
        size_t length = strcspn(list, ",");
        if (length == strlen(service) && memcmp(list, service, length) == 0) return true;
        list += list[length] ? length + 1 : length;
    }
    return false;
}

// The stage that this process has to add to a service's name; NULL in production, and for a shared or a full name.
static const char *cell__stage_of(const char *service) {
    const char *stage = getenv("CELL_STAGE");
    if (!stage || strchr(service, '/')) return nullptr;
    for (const char *at = strstr(service, "--"); at; at = strstr(at + 1, "--"))
        if (strcmp(at + 2, stage) == 0) return nullptr;
    return cell__is_listed(service, getenv("CELL_STAGE_SHARED")) ? nullptr : stage;
}

static cell_error *cell__not_running(const char *service) {
    return cell__fail(CELL_NOT_FOUND, "no service named %s is running here: start it with cell run FILE", service);
}

static cell_error *cell__folder_failure(const char *folder, int number) {
    cell_code code = number == EACCES || number == EPERM ? CELL_PERMISSION_DENIED : CELL_UNAVAILABLE;
    return cell__fail(code, "connecting to a socket in %s: %s", folder, strerror(number));
}

// Another user who may write to the folder could pose as any service.
static cell_error *cell__check_owner(const char *folder, const char *service) {
    struct stat status;
    if (stat(folder, &status) != 0)
        return errno == ENOENT || errno == ENOTDIR ? cell__not_running(service) : cell__folder_failure(folder, errno);
    if (S_ISDIR(status.st_mode) && status.st_uid == geteuid() && (status.st_mode & 077) == 0) return nullptr;
    return cell__fail(CELL_PERMISSION_DENIED,
                      "%s: expected a folder of user %u with mode 0700, found user %u and mode %04o", folder,
                      (unsigned)geteuid(), (unsigned)status.st_uid, (unsigned)status.st_mode & 0777);
}

// Connects to a socket in the folder. The descriptor is -1 if no server listens on it.
static cell_error *cell__connect_socket(const char *folder, const char *name, int *descriptor) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int room = (int)sizeof address.sun_path, opened = -1;
    int length = snprintf(address.sun_path, sizeof address.sun_path, "%s/%s", folder, name);
    if (length >= room && (opened = open(folder, O_RDONLY)) >= 0) {
        length = snprintf(address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d/%s", opened, name);
    }
    int failure = length >= room ? ENAMETOOLONG : (*descriptor = socket(AF_UNIX, CELL__STREAM, 0)) < 0 ? errno : 0;
    if (failure == 0) {
        cell__own_descriptor(*descriptor);
        if (connect(*descriptor, (const struct sockaddr *)&address, sizeof address) != 0) failure = errno;
        if (failure != 0) close(*descriptor);
    }
    if (opened >= 0) close(opened);
    if (failure != 0) *descriptor = -1;
    return failure == 0 || failure == ENOENT || failure == ECONNREFUSED ? nullptr
                                                                        : cell__folder_failure(folder, failure);
}

// The length of `SERVICE` or `SERVICE@N` if a file is called that and the suffix; else 0.
static size_t cell__holder_bytes(const char *file, const char *service, const char *suffix) {
    size_t length = strlen(service);
    if (strncmp(file, service, length) != 0) return 0;
    if (file[length] == '@') length += 1 + strspn(file + length + 1, "0123456789");
    return strcmp(file + length, suffix) == 0 ? length : 0;
}

typedef struct cell__lock {
    char line[1024];
} cell__lock;

// The first line of a holder's lock file; empty if it cannot be read.
static cell__lock cell__lock_of(const char *folder, const char *file, size_t holder_bytes) {
    cell__lock lock = {""};
    cell__path path;
    char name[CELL__NAME_BYTES_MAX + sizeof ".lock"];
    snprintf(name, sizeof name, "%.*s.lock", (int)holder_bytes, file);
    FILE *stream = cell__join(&path, folder, name) ? fopen(path.text, "r") : nullptr;
    if (stream && !fgets(lock.line, sizeof lock.line, stream)) lock.line[0] = 0;
    if (stream) fclose(stream);
    return lock;
}

// Where the number or the text behind a quoted key begins; "" if the lock has no such key.
static const char *cell__lock_field(const cell__lock *lock, const char *key) {
    const char *found = strstr(lock->line, key);
    return found ? found + strlen(key) + strspn(found + strlen(key), " :\"") : "";
}

// The client's own species comes first, then the newest release. Chance spreads clients over equal instances.
static int cell__compare_instances(const void *one, const void *other) {
    const cell__instance *a = one, *b = other;
    if (a->is_own_species != b->is_own_species) return a->is_own_species ? -1 : 1;
    if (a->release != b->release) return a->release > b->release ? -1 : 1;
    return (a->chance > b->chance) - (a->chance < b->chance);
}

// Lists the sockets of a service, and tells whether a live process holds one of its locks.
static cell_error *cell__list_instances(const char *folder, const char *service, const char *species,
                                        cell__buffer *instances, bool *is_held) {
    DIR *listing = opendir(folder);
    if (!listing) return cell__folder_failure(folder, errno);
    uint64_t chance = (uint64_t)cell__now() ^ (uint64_t)getpid();
    for (const struct dirent *entry; (entry = readdir(listing));) {
        size_t of_socket = cell__holder_bytes(entry->d_name, service, ".sock");
        size_t of_lock = cell__holder_bytes(entry->d_name, service, ".lock");
        if (of_socket + of_lock == 0) continue;
        cell__lock lock = cell__lock_of(folder, entry->d_name, of_socket + of_lock);
        long pid = strtol(cell__lock_field(&lock, "\"pid\""), nullptr, 10);
        *is_held |= pid > 0 && pid <= INT32_MAX && (kill((int)pid, 0) == 0 || errno == EPERM);
        if (of_socket == 0) continue;
        cell__instance instance = {
            .is_own_species = strncmp(cell__lock_field(&lock, "\"species\""), species, strlen(species)) == 0,
            .release = strtoul(cell__lock_field(&lock, "\"release\""), nullptr, 10),
            .chance = chance = chance * UINT64_C(6364136223846793005) + 1,
        };
        snprintf(instance.socket, sizeof instance.socket, "%.255s", entry->d_name);
        cell__append(instances, &instance, sizeof instance);
    }
    closedir(listing);
    return instances->has_failed ? CELL__NO_MEMORY : nullptr;
}

// Connects to the best instance of a service on this machine, or else to the node agent.
static cell_error *cell__find_socket(const char *folder, const char *service, const char *species, int *descriptor,
                                     bool *is_agent) {
    cell__buffer listed = {};
    bool is_held = false;
    *descriptor = -1;
    cell_error *error = cell__check_owner(folder, service);
    // During a canary this link leads to the agent, whose bridge splits the calls.
    char canary[CELL__NAME_BYTES_MAX];
    snprintf(canary, sizeof canary, "%.200s.canary", service);
    if (!error && !strchr(service, '/')) error = cell__connect_socket(folder, canary, descriptor);
    *is_agent = *descriptor >= 0;
    if (*is_agent) return nullptr;
    if (!error) error = cell__list_instances(folder, service, species, &listed, &is_held);
    cell__instance *instances = (void *)listed.data;
    size_t count = listed.length / sizeof *instances;
    if (count > 1) qsort(instances, count, sizeof *instances, cell__compare_instances);
    for (size_t index = 0; !error && *descriptor < 0 && index < count; index++) {
        error = cell__connect_socket(folder, instances[index].socket, descriptor);
    }
    free(listed.data);
    *is_agent = !error && *descriptor < 0 && strcmp(service, CELL__AGENT) != 0;
    if (*is_agent) error = cell__connect_socket(folder, CELL__AGENT ".sock", descriptor);
    if (error || *descriptor >= 0) return error;
    return is_held ? cell__fail(CELL_UNAVAILABLE, "%s is starting, and does not listen yet", service)
                   : cell__not_running(service);
}
