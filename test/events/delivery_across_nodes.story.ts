/** Events between real nodes: who knows a handler when, and which instance gets an event. One cluster plays all tests in turn. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import {
  AGENT_SCHEMA,
  type DeadLetter,
  type EventsStatus,
  type Published,
  type PublishOutcome,
} from "../../lib/service/agent_api/mod.ts";
import { GrowableBuffer } from "../../lib/base/mod.ts";
import { dialUnix } from "../../lib/net/mod.ts";
import { createClient } from "../../lib/rpc/mod.ts";
import { unknownCodec } from "../../lib/schema/mod.ts";
import { EventOutbox } from "../../lib/service/publishing/event_outbox.ts";
import { startRealisticCluster } from "../harness/realistic_cluster.ts";
import { type ClusterNode, shareFolder, type TestCluster, until } from "../harness/mod.ts";

const TEST_MS = 240_000;

let cluster: TestCluster;
let home: ClusterNode;
let far: ClusterNode;
let handled: string;

/** Writes a line for each event. It rejects the key "bad" at the first attempt of a process. */
function source(release: string): string {
  return `import { appendFileSync } from "node:fs";
import { CellError, method } from "cell";
let hasRejected = false;
export const take = method({ on: "found", shardBy: "key" }, ({ key }: { key: string }) => {
  if (key === "bad" && !hasRejected && (hasRejected = true)) throw new CellError("NOT_FOUND", "not this one");
  appendFileSync(process.env.HANDLED!, key + " ${release}\\n");
});`;
}

/** Publishes without a command for each event, and without the checks of a publisher. */
async function publishBytes(node: ClusterNode, payloads: readonly Uint8Array[], id?: string): Promise<Published[]> {
  const client = createClient(await dialUnix(`${node.home}/run/nucleus.sock`), { schema: AGENT_SCHEMA });
  try {
    const outbox = new EventOutbox((events) => client.call("publishEvents", [events]) as Promise<PublishOutcome[]>);
    return await Promise.all(
      payloads.map((payload) => outbox.add({ event: "found", id: id ?? crypto.randomUUID(), payload })),
    );
  } finally {
    await client.close();
  }
}

function publish(node: ClusterNode, ...values: unknown[]): Promise<Published[]> {
  const payloads = values.map((value) => {
    const writer = new GrowableBuffer();
    unknownCodec("event").encode(value, writer);
    return writer.written();
  });
  return publishBytes(node, payloads);
}

/** The releases that have handled the keys with this beginning, by key, once there are `count` of them. */
function untilHandled(prefix: string, count = 1): Promise<Map<string, string>> {
  return until(() => {
    const lines = readFileSync(handled, "utf8").split("\n").filter((line) => line.startsWith(prefix));
    const found = new Map(lines.map((line) => line.split(" ") as [string, string]));
    return found.size >= count ? found : undefined;
  }, `${count} events ${prefix} to be handled`);
}

describe("on the home stage, or else on loopback", () => {
  beforeAll(async () => {
    cluster = await startRealisticCluster({ home: {}, far: {} });
    [home, far] = cluster.nodes as [ClusterNode, ClusterNode];
    handled = far.write("shared/handled.txt", "");
    shareFolder(far);
  }, TEST_MS);

  afterAll(() => cluster[Symbol.asyncDispose](), TEST_MS);

  test("a handler on another node gets what is published after its deploy, and is woken for it", async () => {
    expect(await publish(home, { key: "early" })).toMatchObject([{ handlers: [] }]);
    expect(existsSync(`${home.home}/events/events.db`)).toBe(false);
    await far.deploy("taker", source("old"), ["--on", "far", "--min", "0", "--env", `HANDLED=${handled}`]);
    await far.ok(["scale", "taker", "0"]);
    await until(async () => (await publish(home, { key: "woken" }))[0]!.handlers.length > 0, "the handler to be known");
    await untilHandled("woken");
    expect(readFileSync(handled, "utf8")).toBe("woken old\n");
    await far.ok(["scale", "taker", "1"]);
  }, TEST_MS);

  test("large events and many at once arrive; too large ones, broken ones and wrong ids are refused", async () => {
    const filler = "x".repeat(1024 * 1024 - 100);
    await publish(home, ...Array.from({ length: 20 }, (_, index) => ({ key: `large-${index}`, filler })));
    await untilHandled("large-", 20);
    const refusal = (promise: Promise<unknown>) =>
      promise.then(() => "none", ({ code, message }) => `${code} ${message}`);
    expect(await refusal(publish(home, { key: "k", filler, more: filler }))).toMatch(
      /^INVALID_ARGUMENT .* the limit is 1 MiB/,
    );
    expect(await refusal(publishBytes(home, [Uint8Array.of(0xc1)]))).toStartWith("INVALID_ARGUMENT publishing found");
    expect(await refusal(publishBytes(home, [Uint8Array.of(0x80)], "a b"))).toMatch(/^INVALID_ARGUMENT .* its id/);
  }, TEST_MS);

  test("dead letters stay at the publisher's node, and another node lists, retries and drops them", async () => {
    const [bad, misfit] = await publish(home, { key: "bad" }, { key: 5 });
    const letters = await until(async () => {
      const all = await far.ask<DeadLetter[]>("deadLetters");
      return all.length === 2 ? all : undefined;
    }, "two dead letters");
    expect(letters.find(({ id }) => id === bad!.id)).toMatchObject({ node: "home", attempts: 1, code: "NOT_FOUND" });
    expect(letters.find(({ id }) => id === misfit!.id)).toMatchObject({ code: "INVALID_ARGUMENT" });
    expect(await far.ask<string[]>("retryEvent", bad!.id)).toEqual(["taker.take"]);
    expect(await far.ask<string[]>("dropEvent", misfit!.id)).toEqual(["taker.take"]);
    await untilHandled("bad");
    expect(await home.ask<DeadLetter[]>("deadLetters")).toEqual([]);
  }, TEST_MS);

  test("a release on trial gets its share of the keys, the same ones from both nodes", async () => {
    await far.ok([
      "swap",
      "taker",
      far.write("taker.ts", source("new")),
      "--on",
      "far",
      "--canary",
      "25%",
      "--observe",
      "10m",
      "-d",
    ]);
    let round = 0;
    await until(async () => {
      await publish(home, { key: `probe-${round++}` });
      return [...(await untilHandled("probe-", round)).values()].includes("new");
    }, "the new release to get an event");
    const events = Array.from({ length: 400 }, (_, index) => ({ key: `trial-${index}` }));
    await Promise.all([publish(home, ...events), publish(far, ...events)]);
    const lines = await until(() => {
      const all = readFileSync(handled, "utf8").split("\n").filter((line) => line.startsWith("trial-"));
      return all.length >= 800 ? new Set(all) : undefined;
    }, "800 events to be handled");
    expect(lines.size).toBe(400);
    expect([...lines].filter((line) => line.endsWith("new")).length).toBeWithin(70, 130);
  }, TEST_MS);

  test("events wait for a node that is down, also through a crash of the publisher's agent", async () => {
    await far.ok(["down"]);
    await home.killAgent();
    await home.up();
    expect(await publish(home, { key: "patient" })).toMatchObject([{ handlers: ["taker.take"] }]);
    expect((await home.ask<EventsStatus>("eventsStatus")).handlers[0]!.waiting).toBeGreaterThan(0);
    await far.up();
    await untilHandled("patient");
  }, TEST_MS);

  test("a node that leaves takes its handlers along", async () => {
    await cluster.untilAgreed();
    await far.ask("leave");
    expect(await publish(home, { key: "late" })).toMatchObject([{ handlers: [] }]);
    expect(await publish(far, { key: "alone" })).toMatchObject([{ handlers: ["taker.take"] }]);
    await untilHandled("alone");
  }, TEST_MS);
});
