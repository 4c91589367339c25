import { expect, test } from "bun:test";
import { toCellError } from "../../base/mod.ts";
import type { Peer } from "../../net/mod.ts";
import { memoryLinks } from "../../net/testing/memory_links.ts";
import { createClient, createServer } from "../../rpc/mod.ts";
import type { Param } from "../../schema/mod.ts";
import { peerClient } from "./peer_client.ts";
import { type PeerAnswers, type PeerCaller, PeerHandlers } from "./peer_handlers.ts";
import { PEER_ROWS, PEER_SCHEMA, type PeerApi, type PeerMethodName } from "./peer_schema.ts";

const MANAGER = "b".repeat(32);
const OTHER = "c".repeat(32);
const SAMPLES: Record<string, unknown> = { string: "x", bytes: new Uint8Array(1), boolean: true, number: 1, array: [] };
const MANAGERS = { isManager: (node: string) => node === MANAGER, nameOf: () => "pi" };

/** Who may call the released methods, written out apart from the table so that a change of a row's `from` fails here. */
const RELEASED = {
  member: "relay pass",
  agent: "exchange probe coordinates has wake speciesSchema renew roots outdated records keptPackage sealedFile lend " +
    "askEvents eventLine isBehindRouter tether",
  manager: "holderKey holdLoad agent",
};

const methodsFrom = (...kinds: string[]) =>
  PEER_ROWS.filter(([, { from }]) => kinds.includes(from)).map(([name]) => name);
const FOR_MEMBERS = methodsFrom("member");
const FOR_AGENTS = methodsFrom("member", "agent");
const FOR_MANAGERS = methodsFrom("member", "agent", "manager");

function instance(service: string, node: string): Peer {
  return { kind: "instance", cluster: "a".repeat(32), node, nodeName: "pi", service, instance: service, address: "" };
}

/** A client of an agent whose every method runs `handle`. Every caller claims to be an agent; only a certificate counts. */
function clientAs(peer: Peer, handle: (name: PeerMethodName, caller: PeerCaller) => unknown): PeerApi {
  const handlers = new PeerHandlers();
  for (const [name] of PEER_ROWS) handlers.answer({ [name]: (caller: PeerCaller) => handle(name, caller) });
  const [there, here] = memoryLinks();
  Object.defineProperty(there, "peer", { value: peer });
  createServer({ schema: PEER_SCHEMA, handlers: handlers.guarded(MANAGERS), instance: "nucleus" }).accept(there);
  const client = createClient(here, { schema: PEER_SCHEMA, service: "nucleus", callerService: "nucleus" });
  return peerClient("bob", () => Promise.resolve(client));
}

function argumentFor({ type, stream }: Pick<Param, "type" | "stream">): unknown {
  if (stream) return (async function* () {})();
  if (type.kind !== "object") return SAMPLES[type.kind];
  return Object.fromEntries(Object.entries(type.properties).map(([key, property]) => [key, argumentFor(property)]));
}

test("the released methods keep their callers", () => {
  for (const [from, names] of Object.entries(RELEASED)) {
    expect<string[]>(methodsFrom(from)).toEqual(expect.arrayContaining(names.split(" ")));
  }
});

test.each<[string, Peer, string[]]>([
  ["the agent of a manager", instance("nucleus", MANAGER), FOR_MANAGERS],
  ["another agent", instance("nucleus", OTHER), FOR_AGENTS],
  ["a service on a manager", instance("hello", MANAGER), FOR_MEMBERS],
  ["a service on another node", instance("hello", OTHER), FOR_MEMBERS],
  ["a command on a manager", instance("cell", MANAGER), FOR_MEMBERS],
  // The agent's port gives no such connection to this server.
  ["a process of this machine", { kind: "process", pid: 1, uid: 0 }, FOR_MEMBERS],
  ["a caller without a certificate", { kind: "anonymous", address: "" }, FOR_MEMBERS],
])("%s reaches the handlers of its methods, and is refused all others", async (_, peer, expected) => {
  const reached: string[] = [];
  const handle = (name: string): never => {
    reached.push(name);
    throw new Error("reached");
  };
  for (const [name, { params, resultStream }] of PEER_ROWS) {
    // A connection without a certificate carries only a few calls.
    const client = clientAs(peer, handle);
    const answer = (client[name] as (...args: unknown[]) => unknown)(...params.map(argumentFor));
    const ended = resultStream ? (answer as AsyncGenerator).next() : answer as Promise<unknown>;
    const code = await ended.catch((error: unknown) => toCellError(error).code);
    expect(code === "PERMISSION_DENIED", name).toBe(!expected.includes(name));
  }
  expect(reached.toSorted()).toEqual(expected.toSorted());
});

test("a handler gets the node whose certificate the connection has", async () => {
  const client = clientAs(instance("nucleus", OTHER), (_, { node }) => node);
  expect(await client.renew(new Uint8Array(1))).toBe(OTHER);
});

test("a handler can demand a manager, and the refusal says how to become one", async () => {
  const probe = (node: string) =>
    clientAs(instance("nucleus", node), (_, caller) => (caller.assertManager(), true)).probe();
  expect(await probe(MANAGER)).toBe(true);
  await expect(probe(OTHER)).rejects.toThrow(
    /from node pi \(c{8}\): it is not among the managers in .* add its name there/,
  );
});

test("a service on a manager is no manager, also in a method for all members", async () => {
  const client = clientAs(instance("hello", MANAGER), (_, caller) => caller.assertManager());
  await expect(client.relay("x", (async function* () {})()).next()).rejects.toThrow("only agents may");
});

test("a signal after the last argument cancels a call", async () => {
  const client = clientAs(instance("nucleus", OTHER), () => true);
  await expect(client.has("hello", AbortSignal.abort())).rejects.toMatchObject({ code: "CANCELLED" });
});

test("a method has at most one handler, and each network adds its own to those of the cluster", () => {
  const probe: PeerAnswers = { probe: () => true };
  const ofCluster = new PeerHandlers();
  ofCluster.answer({ has: () => true });
  expect(() => new PeerHandlers(ofCluster).answer({ has: () => false })).toThrow("only one part answers has");
  new PeerHandlers(ofCluster).answer(probe);
  new PeerHandlers(ofCluster).answer(probe);
});
