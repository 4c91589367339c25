/* The least that a client in C can do: `echo_client SOCKET REQUEST_BYTES RESPONSE_BYTES`, against echo_server.ts. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

int main(int argc, char **argv) {
  if (argc != 4) return 2;
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  snprintf(address.sun_path, sizeof address.sun_path, "%s", argv[1]);
  ssize_t request_bytes = atol(argv[2]), response_bytes = atol(argv[3]);
  char *buffer = calloc(1, request_bytes + response_bytes);
  int fd = socket(AF_UNIX, SOCK_STREAM, 0);
  if (buffer == nullptr || connect(fd, (struct sockaddr *)&address, sizeof address) != 0) return 1;
  for (int calls; scanf("%d", &calls) == 1; fflush(stdout)) {
    for (int call = 0; call < calls; call++) {
      if (write(fd, buffer, request_bytes) != request_bytes) return 1;
      if (recv(fd, buffer, response_bytes, MSG_WAITALL) != response_bytes) return 1;
    }
    printf("%d\n", calls);
  }
  return 0;
}
