// The least that receiving and sending datagrams can cost: recvmmsg and sendmmsg, 64 at a time, on loopback.
//
//   udp receive            prints its port, then counts; each line on stdin is answered with {"count":N} since the last one
//   udp send PORT MS       sends for so long, then prints {"count":N}
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

enum { BATCH = 64, BYTES = 200, BUFFER_BYTES = 4 << 20 };

static char data[BATCH * BYTES];
static struct iovec parts[BATCH];
static struct mmsghdr messages[BATCH];
static struct sockaddr_in peers[BATCH];

static double now_ms(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1e3 + time.tv_nsec / 1e6;
}

// Prints the count, and the processor time since the last report.
static void report(long count) {
  static double before;
  struct rusage usage;
  getrusage(RUSAGE_SELF, &usage);
  double micros = (usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1e6 + usage.ru_utime.tv_usec + usage.ru_stime.tv_usec;
  printf("{\"count\":%ld,\"cpuMicros\":%.0f}\n", count, micros - before);
  fflush(stdout);
  before = micros;
}

static int receive(int fd, struct sockaddr_in address) {
  int size = BUFFER_BYTES;
  socklen_t length = sizeof address;
  setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &size, sizeof size);
  if (bind(fd, (struct sockaddr *)&address, length) || getsockname(fd, (struct sockaddr *)&address, &length)) return 1;
  printf("{\"port\":%d}\n", ntohs(address.sin_port));
  fflush(stdout);
  struct pollfd waited[] = {{fd, POLLIN, 0}, {0, POLLIN, 0}};
  for (long count = 0; poll(waited, 2, -1) > 0;) {
    for (int got; (got = recvmmsg(fd, messages, BATCH, MSG_DONTWAIT, nullptr)) > 0;) count += got;
    if (!waited[1].revents) continue;
    if (read(0, data, sizeof data) <= 0) return 0;
    report(count);
    count = 0;
  }
  return 1;
}

int main(int argc, char **argv) {
  struct sockaddr_in address = {AF_INET, htons(argc > 3 ? atoi(argv[2]) : 0), {htonl(INADDR_LOOPBACK)}, {}};
  int fd = socket(AF_INET, SOCK_DGRAM, 0);
  for (int at = 0; at < BATCH; at++) {
    peers[at] = address;
    parts[at] = (struct iovec){data + at * BYTES, BYTES};
    messages[at].msg_hdr = (struct msghdr){&peers[at], sizeof address, &parts[at], 1, nullptr, 0, 0};
  }
  if (argc <= 3) return receive(fd, address);
  long count = 0;
  for (double end = now_ms() + atoi(argv[3]); now_ms() < end; count += BATCH) sendmmsg(fd, messages, BATCH, 0);
  report(count);
  return 0;
}
