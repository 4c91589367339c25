// What the runtime needs of POSIX.
#pragma once

#include "public.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <math.h>
#include <poll.h>
#include <pthread.h>
#include <pwd.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

// -std=c23 hides parts of POSIX on Linux. A feature macro would come too late behind another #include, and would
// change the user's file. So the hidden parts are declared here.
#ifdef CLOCK_MONOTONIC
#define CELL__CLOCK CLOCK_MONOTONIC
#else
#define CELL__CLOCK 1
int clock_gettime(int clock, struct timespec *now);
#endif

#if defined(__GLIBC__) && !defined(__USE_XOPEN2K)
int pthread_condattr_setclock(pthread_condattr_t *attributes, int clock);
#endif

#ifdef SIG_SETMASK
#define CELL__SET_MASK SIG_SETMASK
typedef sigset_t cell__signals;
#else
#define CELL__SET_MASK 2
typedef struct cell__signals {
    uint64_t bits[16];
} cell__signals;
int sigfillset(cell__signals *signals);
int kill(int pid, int signal);
#endif

#if !defined(SIG_SETMASK) || (defined(__GLIBC__) && !defined(__USE_POSIX199506))
int pthread_sigmask(int how, const cell__signals *signals, cell__signals *before);
#endif

// Times are microseconds of the monotonic clock.
#define CELL__MS INT64_C(1000)
#define CELL__SECOND (1000 * CELL__MS)
#define CELL__NEVER INT64_MAX

static int64_t cell__now(void) {
    struct timespec now;
    clock_gettime(CELL__CLOCK, &now);
    return (int64_t)now.tv_sec * CELL__SECOND + now.tv_nsec / 1000;
}

static int64_t cell__sooner(int64_t one, int64_t other) {
    return one < other ? one : other;
}

// Rounded up; 0 if the time has come.
static int64_t cell__ms_until(int64_t time) {
    int64_t left = time - cell__now();
    return left > 0 ? (left + CELL__MS - 1) / CELL__MS : 0;
}

static void cell__condition_init(pthread_cond_t *condition) {
    pthread_condattr_t attributes;
    pthread_condattr_init(&attributes);
#ifndef __APPLE__
    pthread_condattr_setclock(&attributes, CELL__CLOCK);
#endif
    pthread_cond_init(condition, &attributes);
    pthread_condattr_destroy(&attributes);
}

static void cell__condition_wait(pthread_cond_t *condition, pthread_mutex_t *mutex, int64_t until) {
    if (until == CELL__NEVER) {
        pthread_cond_wait(condition, mutex);
        return;
    }
#ifdef __APPLE__
    int64_t left_ms = cell__ms_until(until);
    struct timespec left = {left_ms / 1000, left_ms % 1000 * 1000000};
    pthread_cond_timedwait_relative_np(condition, mutex, &left);
#else
    struct timespec end = {.tv_sec = until / CELL__SECOND, .tv_nsec = until % CELL__SECOND * 1000};
    pthread_cond_timedwait(condition, mutex, &end);
#endif
}

// Starts a thread that gets none of the program's signals.
static bool cell__start_thread(pthread_t *thread, void *(*run)(void *), void *argument) {
    cell__signals all, before;
    sigfillset(&all);
    pthread_sigmask(CELL__SET_MASK, &all, &before);
    int failure = pthread_create(thread, nullptr, run, argument);
    pthread_sigmask(CELL__SET_MASK, &before, nullptr);
    return failure == 0;
}

// The runtime's descriptors never block, and no other program inherits them.
#ifdef __linux__
#define CELL__STREAM (SOCK_STREAM | SOCK_CLOEXEC)
#else
#define CELL__STREAM SOCK_STREAM
#endif

static void cell__own_descriptor(int descriptor) {
    fcntl(descriptor, F_SETFD, FD_CLOEXEC);
    fcntl(descriptor, F_SETFL, O_NONBLOCK);
}
