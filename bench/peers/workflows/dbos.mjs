/** Three steps in DBOS, behind Node's HTTP server. */
import { DBOS } from "@dbos-inc/dbos-sdk";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";

const greet = DBOS.registerWorkflow(async (name) => {
  const word = await DBOS.runStep(() => Promise.resolve("Hello, "), { name: "first" });
  const joined = await DBOS.runStep(() => Promise.resolve(word + name), { name: "second" });
  return { greeting: await DBOS.runStep(() => Promise.resolve(`${joined}!`), { name: "third" }) };
}, { name: "greet" });

DBOS.setConfig({ name: "hello", systemDatabaseUrl: process.argv[3], logLevel: "error" });
await DBOS.launch();
createServer({ keepAliveTimeout: 0 }, async (request, response) => {
  const { name } = await json(request);
  response.end(JSON.stringify(await greet(name)));
}).listen(Number(process.argv[2]), "127.0.0.1");
