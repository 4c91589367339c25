/*
 * dev_fd_as_dup COMMAND...: runs a command on Linux with the /dev/fd of macOS, where opening /dev/fd/N is dup(N).
 *
 * A second thread puts itself under a seccomp filter that reports each openat, and starts the command, which inherits the filter.
 * The first thread answers the reports (seccomp_unotify(2)). It needs Linux 5.14.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <semaphore.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define PREFIX "/dev/fd/"

static int reports;
static sem_t is_filtered;

static void fail(const char *attempted) {
  perror(attempted);
  _exit(125);
}

static void *run_command(void *command) {
  struct sock_filter code[] = {
    {BPF_LD | BPF_W | BPF_ABS, 0, 0, 0},
    {BPF_JMP | BPF_JEQ | BPF_K, 1, 0, SYS_openat},
    {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW},
    {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_USER_NOTIF},
  };
  struct sock_fprog filter = {sizeof code / sizeof *code, code};
  prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  reports = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER, &filter);
  if (reports == -1) fail("seccomp");
  sem_post(&is_filtered);
  pid_t child;
  int status;
  if ((errno = posix_spawnp(&child, *(char **)command, NULL, NULL, command, environ)) != 0) fail("starting the command");
  waitpid(child, &status, 0);
  _exit(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
}

/* Reads up to `size` - 1 bytes at `offset` of a file of /proc/THREAD into `text`, which is zeroed. */
static void read_of_thread(int thread, const char *name, off_t offset, char *text, size_t size) {
  char path[64];
  snprintf(path, sizeof path, "/proc/%d/%s", thread, name);
  int fd = open(path, O_RDONLY);
  if (pread(fd, text, size - 1, offset) == -1) *text = 0;
  close(fd);
}

/* A copy of the descriptor that a reported call opens through /dev/fd; -1 for any other call. */
static int named_descriptor(const struct seccomp_notif *report) {
  char path[24] = "", status[512] = "", *end;
  read_of_thread(report->pid, "mem", report->data.args[1], path, sizeof path);
  if (strncmp(path, PREFIX, strlen(PREFIX)) != 0) return -1;
  long number = strtol(path + strlen(PREFIX), &end, 10);
  read_of_thread(report->pid, "status", 0, status, sizeof status);
  const char *group = strstr(status, "Tgid:");
  if (*end != 0 || end == path + strlen(PREFIX) || group == NULL) return -1;
  int owner = syscall(SYS_pidfd_open, atoi(group + strlen("Tgid:")), 0);
  int copy = syscall(SYS_pidfd_getfd, owner, number, 0);
  close(owner);
  return copy;
}

int main(int argc, char **argv) {
  pthread_t thread;
  if (argc < 2) return 125;
  sem_init(&is_filtered, 0, 0);
  pthread_create(&thread, NULL, run_command, argv + 1);
  sem_wait(&is_filtered);
  for (;;) {
    struct seccomp_notif report = {0};
    if (ioctl(reports, SECCOMP_IOCTL_NOTIF_RECV, &report) == -1) continue;
    int copy = named_descriptor(&report);
    if (copy == -1) {
      ioctl(reports, SECCOMP_IOCTL_NOTIF_SEND, &(struct seccomp_notif_resp){report.id, 0, 0, SECCOMP_USER_NOTIF_FLAG_CONTINUE});
      continue;
    }
    ioctl(reports, SECCOMP_IOCTL_NOTIF_ADDFD, &(struct seccomp_notif_addfd){report.id, SECCOMP_ADDFD_FLAG_SEND, copy, 0, O_CLOEXEC});
    close(copy);
  }
}
