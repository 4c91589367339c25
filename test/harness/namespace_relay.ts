/** Connects a test with a network namespace. A Unix socket is a file, so both sides reach it. */
import { connect, createServer, type Socket } from "node:net";
import { Running } from "./running_process.ts";

/** A Unix socket, or a TCP port in the namespace. */
type Endpoint = { readonly path: string } | { readonly host: string; readonly port: number };

/** The relay listens at `from`, and passes each connection on to `to`. */
export interface RelayRoute {
  readonly from: Endpoint;
  readonly to: Endpoint;
}

/** Starts a relay in the namespace of this file. Resolves when it listens. */
export async function startNamespaceRelay(namespace: string, routes: readonly RelayRoute[]): Promise<AsyncDisposable> {
  const command = ["nsenter", `--net=${namespace}`, process.execPath, import.meta.path, JSON.stringify(routes)];
  const relay = new Running(endingWithParent(command), { cwd: "/", env: { PATH: process.env["PATH"] ?? "" } });
  await relay.until(() => relay.stdout !== "", "the relay to listen");
  return { [Symbol.asyncDispose]: () => relay.kill() };
}

/** `command`, which the kernel kills when this process ends. So a test that is cut off leaves no server behind. */
export function endingWithParent(command: readonly string[]): string[] {
  return ["setpriv", "--pdeathsig=KILL", ...command];
}

/** Copies the bytes of each socket to the other. */
export function joinSockets(one: Socket, other: Socket): void {
  one.on("error", () => other.destroy()).pipe(other);
  other.on("error", () => one.destroy()).pipe(one);
}

if (import.meta.main) {
  for (const { from, to } of JSON.parse(process.argv[2]!) as RelayRoute[]) {
    const server = createServer({ noDelay: true }, (client) => joinSockets(client, connect({ ...to, noDelay: true })));
    await new Promise<void>((resolve) => server.listen(from, resolve));
  }
  console.log("ready");
}
