/**
 * The one client program of the consensus cases: drives both stores, alike. `bun client.ts FOLDER ENDPOINT...` with
 * the CELL_HOME of ours and the endpoints of etcd's members; a request per line of stdin. In the folder it measures the disk.
 */
import { percentile } from "../../harness/statistics.ts";
import { connectCell, connectEtcd, openFloor, type StoreConnection } from "./connections.ts";
import type {
  FillRequest,
  LoadAnswer,
  LoadRequest,
  OutageAnswer,
  PressRequest,
  StoreRequest,
  StoreSide,
} from "./stdin_protocol.ts";

const KEYS = 1_000;
const VALUE_BYTES = 100;
/** etcd takes so many operations in one transaction, and so do we. */
const OPERATIONS_MAX = 128;
const FILLERS = 16;
/** A third of them may wait for a member that stands still. */
const PRESSERS = 256;
const PRESS_MS_MAX = 2_000;
/** During an outage, so often a write begins, and has so long: how soon it is seen to end depends on no client's patience. */
const PROBE_EVERY_MS = 10;
const PROBE_MS_MAX = 5_000;

const [folder = "", ...endpoints] = process.argv.slice(2);
const connections: Record<StoreSide, StoreConnection> = {
  ours: await connectCell(),
  etcd: await connectEtcd(endpoints),
  floor: openFloor(folder),
};

function answer(connection: StoreConnection, request: StoreRequest): Promise<unknown> {
  switch (request.action) {
    case "write":
    case "read":
      return load(connection, request);
    case "outage":
      return outage(connection, request.pids);
    case "fill":
      return fill(connection, request);
    case "press":
      return press(connection, request);
  }
}

async function load(connection: StoreConnection, request: LoadRequest): Promise<LoadAnswer> {
  const { action, clients, durationMs } = request;
  const value = new Uint8Array(VALUE_BYTES).fill(7);
  // A slow store has not written every key in its rounds of writes.
  if (action === "read") await fill(connection, { action: "fill", from: 0, to: KEYS });
  const times: number[] = [];
  const started = performance.now();
  let calls = 0;
  const client = async (): Promise<void> => {
    for (let now = performance.now(); now - started < durationMs;) {
      const key = `bench/${calls++ % KEYS}`;
      if (action === "write") await connection.write(key, value);
      else if ((await connection.read(key))?.length !== VALUE_BYTES) throw new Error(`${key} has another value`);
      const before = now;
      now = performance.now();
      times.push(now - before);
    }
  };
  await Promise.all(Array.from({ length: clients }, client));
  const callsPerSecond = (times.length * 1_000) / (performance.now() - started);
  return { callsPerSecond, p50Ms: percentile(times, 0.5), p99Ms: percentile(times, 0.99) };
}

async function outage(connection: StoreConnection, pids: readonly number[]): Promise<OutageAnswer> {
  const value = new Uint8Array(VALUE_BYTES);
  for (const pid of pids) process.kill(pid, "SIGKILL");
  const started = performance.now();
  const flows = Promise.withResolvers<void>();
  const probe = () => void connection.write("bench/outage", value, PROBE_MS_MAX).then(() => flows.resolve(), () => {});
  const timer = setInterval(probe, PROBE_EVERY_MS);
  await flows.promise;
  clearInterval(timer);
  return { outageMs: performance.now() - started };
}

async function fill(connection: StoreConnection, { from, to }: FillRequest): Promise<object> {
  const value = new Uint8Array(VALUE_BYTES).fill(7);
  let next = from;
  const filler = async (): Promise<void> => {
    while (next < to) {
      const count = Math.min(OPERATIONS_MAX, to - next);
      const first = next;
      next += count;
      await connection.writeAll(Array.from({ length: count }, (_, index) => `bench/${first + index}`), value);
    }
  };
  await Promise.all(Array.from({ length: FILLERS }, filler));
  return {};
}

async function press(connection: StoreConnection, { writes, valueBytes }: PressRequest): Promise<object> {
  const value = new Uint8Array(valueBytes).fill(7);
  let done = 0;
  const presser = async (): Promise<void> => {
    while (done < writes) {
      await connection.write(`bench/${done % KEYS}`, value, PRESS_MS_MAX).then(() => done++, () => {});
    }
  };
  await Promise.all(Array.from({ length: PRESSERS }, presser));
  return {};
}

console.log(JSON.stringify({ ready: true }));
for await (const line of console) {
  if (line === "") continue;
  const request = JSON.parse(line) as StoreRequest;
  console.log(JSON.stringify(await answer(connections[request.side], request)));
}
await Promise.all(Object.values(connections).map((connection) => connection.close()));
