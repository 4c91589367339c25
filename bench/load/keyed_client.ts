/**
 * Calls `greet` once with each of KEYS names, and then with one at random. `bun keyed_client.ts SERVICE KEYS`, otherwise
 * like `cell_client.ts`.
 */
import { connectService } from "../../lib/service/mod.ts";
import { answerWithCalls } from "./closed_loop.ts";

const [name = "", keys = ""] = process.argv.slice(2);
const service = await connectService(name);

let calls = 0;

function nextKey(): number {
  return calls < Number(keys) ? calls++ : Math.floor(Math.random() * Number(keys));
}

await answerWithCalls({
  call: () => service.call("greet", [{ name: String(nextKey()) }]) as Promise<{ greeting: string }>,
  check({ greeting }) {
    if (!greeting.startsWith("Hello")) throw new Error(`expected a greeting, found ${JSON.stringify(greeting)}`);
  },
});
await service.close();
