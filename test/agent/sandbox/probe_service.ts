/** A service that tries, as a user's code would, the things that a sandbox is there to prevent. */
export const PROBE = `
import { connect, context } from "cell";
import * as fs from "node:fs";

const CHILDREN_MAX = 200;
const ALLOCATED_BYTES_MAX = 600 * 2 ** 20;

export function ping(): string { return "pong"; }

export function read(path: string): string { return fs.readFileSync(path, "utf8"); }

export function write(path: string): void { fs.writeFileSync(path, "written"); }

export function setModeAndTimes(path: string, mode: number, seconds: number): void {
  fs.chmodSync(path, mode);
  fs.utimesSync(path, seconds, seconds);
}

/** Connects to a Unix socket, or to a TCP port on loopback. */
export async function dial(to: string | number): Promise<void> {
  const socket = { data() {} };
  const options = typeof to === "string" ? { unix: to, socket } : { hostname: "127.0.0.1", port: to, socket };
  (await Bun.connect(options as never)).end();
}

export async function sendDatagram(port: number, text: string): Promise<void> {
  const socket = await Bun.udpSocket({ hostname: "127.0.0.1" });
  socket.send(text, port, "127.0.0.1");
  socket.close();
}

/** Publishes an empty object; gives the handlers that get it. */
export async function publish(event: string): Promise<string> {
  return await call("nucleus", "publishEvents", [[{ event, id: crypto.randomUUID(), payload: Uint8Array.of(0x80) }]]);
}

export function link(target: string, path: string): void { fs.symlinkSync(target, path); }

export function remove(path: string): void { fs.unlinkSync(path); }

export function list(path: string): string[] { return fs.readdirSync(path).sort(); }

/** A signal that does no harm if it arrives. */
export function signal(pid: number): void { process.kill(pid, "SIGWINCH"); }

export async function deploy(): Promise<void> {
  const request = { service: "intruder", mode: "deploy", package: "0".repeat(64) };
  await call("nucleus", "deploy", [request]);
}

export async function call(service: string, method: string, args: unknown[]): Promise<string> {
  const client = await connect(service);
  try {
    return JSON.stringify(await client.call(method, args)) ?? "";
  } finally {
    await client.close();
  }
}

/** Opens a stream of the agent, and waits for its first item. */
export async function stream(method: string, args: unknown[]): Promise<void> {
  const agent = await connect("nucleus");
  try {
    for await (const _ of agent.stream(method, args)) return;
  } finally {
    await agent.close();
  }
}

/** Asks the agent for a certificate; gives the name in it. */
export async function certify(service: string, instance: string): Promise<string> {
  const { generateKeyPairSync, X509Certificate } = await import("node:crypto");
  const publicKey = generateKeyPairSync("ed25519").publicKey.export({ format: "der", type: "spki" }).subarray(-32);
  const agent = await connect("nucleus");
  try {
    for await (const issued of agent.stream("credentialsWithRoots", [{ service, instance, publicKey }])) {
      return new X509Certificate((issued as { chain: string }).chain).subjectAltName ?? "";
    }
    return "";
  } finally {
    await agent.close();
  }
}

export async function callInMemory(service: string, method: string): Promise<string> {
  const client = await connect(service, { transport: "shm" });
  try {
    return String(await client.call(method, []));
  } finally {
    await client.close();
  }
}

/** Runs a script in which $CELL is the program; gives all that it prints, also through its orphans. */
export async function shell(script: string): Promise<string> {
  const env = { ...process.env, CELL: process.execPath };
  const child = Bun.spawn(["sh", "-c", "exec 2>&1; " + script], { env, stdin: "ignore" });
  return (await child.stdout.text()).trim();
}

export function caller(): string { return context().caller.service ?? "a command"; }

export function callerPid(): number { return context().caller.pid ?? 0; }

/** Starts processes until the kernel refuses, and keeps them; gives how many it has started. */
export function fork(): number {
  for (let count = 0; count < CHILDREN_MAX; count++) {
    try {
      Bun.spawn(["sleep", "600"], { stdio: ["ignore", "ignore", "ignore"] });
    } catch {
      return count;
    }
  }
  return CHILDREN_MAX;
}

const held: Uint8Array[] = [];

/** Takes memory in steps, up to a ceiling that spares the machine if nothing stops it. Never answers. */
export async function allocate(): Promise<void> {
  for (let bytes = 0; bytes < ALLOCATED_BYTES_MAX; bytes += 2 ** 24) {
    held.push(new Uint8Array(2 ** 24).fill(1));
    await Bun.sleep(20);
  }
  await new Promise(() => {});
}
`;
