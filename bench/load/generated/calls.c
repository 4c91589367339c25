/* Our side of clients-c; hello.h is the generated client. */
#define HELLO_IMPLEMENTATION
#include "hello.h"

#include <stdio.h>

int main(void) {
  HelloClient *client = hello_client_new(nullptr);
  for (int calls; scanf("%d", &calls) == 1; fflush(stdout)) {
    for (int call = 0; call < calls; call++) {
      HelloGreetResult *answer;
      if (hello_greet(client, &(HelloGreetRequest){.name = cell_str("World")}, &answer, nullptr) != CELL_OK) return 1;
      if (strcmp(answer->greeting.data, "Hello, World!") != 0) return 1;
      cell_free(answer);
    }
    printf("%d\n", calls);
  }
  hello_client_free(client);
  return 0;
}
