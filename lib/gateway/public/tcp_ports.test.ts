import { expect, test } from "bun:test";
import { Notifier } from "../../base/mod.ts";
import { eachInHome } from "../../base/testing/mod.ts";
import { retryPort } from "../port/mod.ts";
import { TcpPorts } from "./tcp_ports.ts";

const HOST = "127.0.0.1";

eachInHome(() => {});

function listenAt(port: number): Bun.TCPSocketListener {
  return Bun.listen({ hostname: HOST, port, exclusive: true, socket: { data() {} } });
}

/** Starts and stops a gateway's ports, and returns why `port` stayed closed. */
async function problemAtStart(port: number): Promise<string | null> {
  const feed = { changed: new Notifier(), state: { ports: [{ port, service: "git" }] } };
  const ports = new TcpPorts({
    name: "gateway",
    view: { node: { network: {} }, feed } as never,
    settings: { http: { host: HOST, port: 0 }, publicHttps: { host: HOST, port: 0 }, publicRate: 1 } as never,
    listeners: { opened: new Notifier() } as never,
    log() {},
  });
  await ports.start();
  await ports.stopAccepting();
  await ports.close(Promise.resolve());
  return ports.states![0]!.problem;
}

test.skipIf(process.platform !== "linux")("only a deploy gives the gateway another program's port", async () => {
  using server = listenAt(0);
  const { port } = server;
  expect(await problemAtStart(port)).toContain("in use by another program");
  expect(retryPort(port)).toBe(false);
  server.stop(true);
  expect(await problemAtStart(port)).toEqual(expect.stringContaining("deploy again"));
  expect(retryPort(port)).toBe(true);
  expect(await problemAtStart(port)).toBeNull();

  using hungGateway = listenAt(port);
  expect(await problemAtStart(port)).toContain("keeps trying");
  hungGateway.stop(true);
  expect(await problemAtStart(port)).toBeNull();
});
