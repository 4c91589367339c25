import { expect, test } from "bun:test";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { Machine, until } from "../harness/mod.ts";

const HELLO = 'export const greet = () => "hello";';

/** A proxy that notes each request's first line, and forwards nothing. */
async function startProxy() {
  const requests: string[] = [];
  const server = createServer((socket) => {
    socket.on("error", () => {}).once("data", (head) => {
      requests.push(head.toString().split(" HTTP/")[0]!);
      socket.end("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n");
    });
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { requests, url, [Symbol.dispose]: () => void server.close() };
}

test.each([
  ["http", "POST http://collector.invalid:4318/v1/traces"],
  ["https", "CONNECT collector.invalid:4318"],
])("a service that is deployed with %s_proxy sends its spans through it", async (scheme, request) => {
  await using machine = new Machine();
  using proxy = await startProxy();
  const variables = [
    `${scheme}_proxy=${proxy.url}`,
    `OTEL_EXPORTER_OTLP_ENDPOINT=${scheme}://collector.invalid:4318`,
    "OTEL_TRACES_SAMPLER=always_on",
    "OTEL_BSP_SCHEDULE_DELAY=10",
  ];
  await machine.cell(["up"]);
  await machine.cell(["deploy", machine.write("hello.ts", HELLO), ...variables.flatMap((one) => ["--env", one])]);
  await machine.cell(["call", "hello", "greet"]);
  await until(() => proxy.requests.length > 0, () => "a batch of spans");
  expect(proxy.requests[0]).toBe(request);
});
