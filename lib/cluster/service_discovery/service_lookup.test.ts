import { expect, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { settled } from "../../base/testing/mod.ts";
import type { CatalogInstance } from "../../service/agent_api/mod.ts";
import { ChangeNotifier } from "./change_notifier.ts";
import { ServiceLookup } from "./service_lookup.ts";
import type { PeerApi } from "../peer_api/mod.ts";

/** A cluster of another node, which has `hello` asleep; `asked` tells what it was asked. */
function world(overrides: { startsHere?: boolean; isGone?: boolean; isStopped?: boolean; isRejoining?: boolean } = {}) {
  const asked: string[] = [];
  const changes = new ChangeNotifier();
  const ending = new AbortController();
  const running: string[] = [];
  const agent = {
    has: (service: string) => {
      asked.push(`has ${service}`);
      if (overrides.isStopped) return Promise.reject(new CellError("FAILED_PRECONDITION", `${service} is stopped`));
      return Promise.resolve(service === "hello");
    },
    wake: (service: string) => {
      asked.push(`wake ${service}`);
      queueMicrotask(() => {
        running.push(service);
        changes.notify(service);
      });
      return Promise.resolve(true);
    },
  } as unknown as PeerApi;
  const lookup = new ServiceLookup({
    remoteNodes: {
      instances: (service) =>
        running.filter((one) => one === service).map((one) => ({ service: one }) as CatalogInstance),
      hasInstance: (service) => running.includes(service),
      present: () => ["b"],
      nameOf: () => "board",
      agentOf: () => {
        if (overrides.isGone) throw new Error("it is no member of the cluster");
        return agent;
      },
    },
    node: { startsHere: () => overrides.startsHere ?? false },
    changes,
    isRejoining: () => overrides.isRejoining ?? false,
    ended: ending.signal,
  });
  return { lookup, asked, running, ending };
}

test("what sleeps on another node is woken there, and given when it is in the catalog", async () => {
  const { lookup, asked } = world();
  expect(await lookup.find("hello")).toEqual([{ service: "hello" } as CatalogInstance]);
  expect(asked).toEqual(["has hello", "wake hello"]);
});

test("what runs elsewhere is given without asking anybody", async () => {
  const { lookup, asked, running } = world();
  running.push("hello");
  expect(await lookup.find("hello")).toHaveLength(1);
  expect(asked).toEqual([]);
});

test("what sleeps on this node is started here, and on no other node besides", async () => {
  const { lookup, asked } = world({ startsHere: true });
  expect(await lookup.find("hello")).toEqual([]);
  expect(asked).toEqual([]);
});

test("what can be no name is asked of nobody and remembered by nobody", async () => {
  const { lookup, asked } = world();
  await expect(lookup.find("x".repeat(1_000_000))).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
  expect(asked).toEqual([]);
});

test("a node that has gone in this moment is one that has nothing", async () => {
  expect(await world({ isGone: true }).lookup.find("hello")).toEqual([]);
});

test("who calls what is stopped on another node is told where, and what starts it", async () => {
  const { lookup, asked } = world({ isStopped: true });
  await expect(lookup.find("hello")).rejects.toMatchObject({
    code: "FAILED_PRECONDITION",
    message: "hello is stopped on node board: cell restart hello --on board starts it again",
    data: { started: false },
  });
  expect(asked).toEqual(["has hello"]);
});

test("a new agent waits for the nodes behind routers before it finds a service missing", async () => {
  const { lookup, running } = world({ isRejoining: true });
  const found = lookup.find("shop");
  await settled();
  running.push("shop");
  expect(await found).toHaveLength(1);
});
