/**
 * A program in each language, as a user of fdf4ef19 has written it against a generated client. Each makes a call, reads a stream
 * and meets an error. They are not taken from docs/services/clients.md, because the guide may change and a user's program does not.
 */

/** The service that the programs call. */
export const HELLO: string = `
import { CellError, type i32 } from "cell";
export function greet(who: { name: string }): { greeting: string } {
  if (who.name === "") throw new CellError("NOT_FOUND", "nobody there");
  return { greeting: \`Hello, \${who.name}!\` };
}
export async function* countdown(from: i32): AsyncGenerator<i32> {
  for (let n = from; n > 0; n--) yield n;
}
`;

/** What each program prints. */
export const PRINTED: string = "Hello, Ada!\n3\n2\n1\nNOT_FOUND nobody there\n";

/** A program that uses a generated client. */
export interface ClientProgram {
  readonly language: string;
  /** The programs that have to be on the PATH. */
  readonly tools: readonly string[];
  /** The file that `cell generate` writes. */
  readonly client: string;
  /** The program's own file, and its text. */
  readonly file: string;
  readonly source: string;
  /** The shell's command that builds and runs it. */
  readonly command: string;
}

/** One for each language of fdf4ef19. */
export const CLIENT_PROGRAMS: readonly ClientProgram[] = [
  {
    language: "TypeScript",
    tools: ["node"],
    client: "hello_client.ts",
    file: "main.ts",
    source: `
import { CellError, HelloClient } from "./hello_client.ts";
const client = new HelloClient();
console.log((await client.greet({ name: "Ada" })).greeting);
for await (const n of client.countdown(3)) console.log(String(n));
await client.greet({ name: "" }).catch((error) => error instanceof CellError && console.log(error.code, error.message));
await client.close();
`,
    command: `"${process.execPath}" build main.ts --target node --outfile main.mjs >&2 && node main.mjs`,
  },
  {
    language: "Python",
    tools: ["python3"],
    client: "hello.py",
    file: "main.py",
    source: `
from hello import CellError, HelloClient
with HelloClient() as client:
    print(client.greet(name="Ada")["greeting"])
    for n in client.countdown(3):
        print(n)
    try:
        client.greet(name="")
    except CellError as error:
        print(error.code, error.message)
`,
    command: "python3 main.py",
  },
  {
    language: "Go",
    tools: ["go"],
    client: "hello/hello.go",
    file: "main.go",
    source: `
package main
import ("context"; "errors"; "fmt"; "example/hello")
func main() {
	client, ctx := hello.NewHelloClient(), context.Background()
	defer client.Close()
	result, err := client.Greet(ctx, hello.GreetRequest{Name: "Ada"})
	if err != nil { panic(err) }
	fmt.Println(result.Greeting)
	for n, err := range client.Countdown(ctx, 3) {
		if err != nil { panic(err) }
		fmt.Println(n)
	}
	var refusal *hello.CellError
	if _, err := client.Greet(ctx, hello.GreetRequest{}); errors.As(err, &refusal) { fmt.Println(refusal.Code, refusal.Message) }
}
`,
    command: "go mod init example && go run .",
  },
  {
    language: "Rust",
    tools: ["rustc"],
    client: "hello.rs",
    file: "main.rs",
    source: `
mod hello;
use hello::{CellError, GreetRequest, HelloClient};
fn main() -> Result<(), CellError> {
    let client = HelloClient::new();
    println!("{}", client.greet(&GreetRequest { name: "Ada".into() }).wait()?.greeting);
    for n in client.countdown(3) { println!("{}", n?); }
    if let Err(error) = client.greet(&GreetRequest::default()).wait() { println!("{} {}", error.code, error.message); }
    Ok(())
}
`,
    command: "rustc --edition 2021 main.rs && ./main",
  },
  {
    language: "Java",
    tools: ["javac", "java"],
    client: "HelloClient.java",
    file: "Main.java",
    source: `
public class Main {
  public static void main(String[] args) {
    try (var client = new HelloClient()) {
      System.out.println(client.greet(new HelloClient.GreetRequest("Ada")).greeting());
      try (var items = client.countdown(3)) { for (int n : items) System.out.println(n); }
      client.greet(new HelloClient.GreetRequest(""));
    } catch (HelloClient.CellError error) {
      System.out.println(error.code() + " " + error.getMessage());
    }
  }
}
`,
    command: "javac -J-XX:TieredStopAtLevel=1 *.java && java Main",
  },
  {
    language: "C",
    tools: ["gcc"],
    client: "hello.h",
    file: "main.c",
    source: `
#define HELLO_IMPLEMENTATION
#include "hello.h"
#include <stdio.h>
int main(void) {
    HelloClient *client = hello_client_new(NULL);
    HelloGreetResult *result;
    cell_error *error;
    if (hello_greet(client, &(HelloGreetRequest){.name = cell_str("Ada")}, &result, &error) != CELL_OK) return 1;
    puts(result->greeting.data);
    int32_t n;
    void *stream = hello_countdown(client, 3);
    while (hello_countdown_next(stream, &n, &error)) printf("%d\\n", n);
    hello_countdown_close(stream);
    if (hello_greet(client, &(HelloGreetRequest){.name = cell_str("")}, &result, &error) == CELL_OK) return 1;
    printf("%s %s\\n", cell_code_name(error->code), error->message);
}
`,
    command: "gcc -std=c11 main.c -pthread && ./a.out",
  },
];
