import { expect, spyOn, test } from "bun:test";
import { once } from "node:events";
import { type AddressInfo, createServer as createTcpServer } from "node:net";
import { PassThrough } from "node:stream";
import { MINUTE } from "../../base/mod.ts";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import { createClient } from "../../rpc/mod.ts";
import { Server } from "../../rpc/server/server.ts";
import { finishSchema } from "../../schema/mod.ts";
import { PROXY_METHODS, withProxyMethods } from "../proxy_protocol/mod.ts";
import { tcpHandlers } from "./mod.ts";

const READY = "Z\0\0\0\x05";

test.each<[string, string[], number[]]>([
  ["a transaction", [`${READY}I`, `BEGIN\0${READY}T`, "rows", `${READY}T`, `COMMIT\0${READY}I`], [0, 0, 1, 2, 0]],
  ["a failed transaction", [`${READY}T`, `${READY}E`, `${READY}I`], [0, 1, 0]],
  ["split messages", ["BEGIN\0Z\0", "\0", "\0\x05T", READY, "I"], [0, 0, 0, 1, 0]],
  ["another protocol", ["T", "+RESULT", "+OK\r\n"], [0, 0, 0]],
])("the longest call lasts from BEGIN to the transaction's end: %s", async (_, answers, expectedMinutes) => {
  const echo = createTcpServer((socket) => socket.on("error", () => {}).pipe(socket));
  await once(echo.listen({ host: "127.0.0.1", port: 0 }), "listening");
  const schema = withProxyMethods(finishSchema({ name: "db", methods: {}, types: {} }), { isTcp: true });
  const server = new Server({ schema, handlers: tcpHandlers((echo.address() as AddressInfo).port), instance: "db" });
  const [here, there] = memoryLinks();
  server.accept(there);
  const sent = new PassThrough();
  const echoed = createClient(here, { schema }).stream(PROXY_METHODS.tcp, [sent]);
  const minutes: number[] = [];
  for (const [minute, answer] of answers.entries()) {
    sent.write(answer);
    await echoed.next();
    const clock = spyOn(performance, "now").mockReturnValue(minute * MINUTE);
    minutes.push((server.statsWithTotals().longestCallMs ?? 0) / MINUTE);
    clock.mockRestore();
  }
  await server.drain(0);
  echo.close();
  expect(minutes).toEqual(expectedMinutes);
});
