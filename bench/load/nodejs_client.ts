/**
 * A client as a program in Node has it: `node load.mjs CLIENT SERVICE` with the CELL_HOME of the service, where CLIENT is
 * the bundle of the npm package. A request per line of stdin.
 */
import { createRequire } from "node:module";
import { answerWithCalls } from "./closed_loop.ts";

const [client = "", name = ""] = process.argv.slice(2);
const { connect } = createRequire(client)(client) as typeof import("cell");
const service = await connect(name);
const args = [{ name: "World" }] as const;

await answerWithCalls({
  call: () => service.call<{ greeting: string }>("greet", args),
  check({ greeting }) {
    if (greeting !== "Hello, World!") throw new Error(`expected "Hello, World!", found ${JSON.stringify(greeting)}`);
  },
  transport: () => service.transport,
});
await service.close();
