/**
 * The least that a gateway does: `hono_echo.ts`, which first waits for a round trip to `echo_server.ts` in another process.
 * `bun hono_relay.ts PORT SOCKET`; the echo has to answer one byte with one byte.
 */
import { Hono } from "hono";

const [port, unix = ""] = process.argv.slice(2);
const waiting: (() => void)[] = [];
const echo = await Bun.connect({
  unix,
  socket: { data: (_socket, bytes) => waiting.splice(0, bytes.length).forEach((resolve) => resolve()) },
});

const app = new Hono().post("/hello/greet", async (c) => {
  const body = await c.req.json();
  await new Promise<void>((resolve) => {
    waiting.push(resolve);
    echo.write("?");
  });
  return c.json(body);
});
Bun.serve({ hostname: "127.0.0.1", port: Number(port), fetch: app.fetch });
console.log("{}");
