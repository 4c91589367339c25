import { afterEach, beforeEach, describe, expect, jest, test } from "bun:test";
import { CellError, MINUTE, Notifier, SECOND } from "../../base/mod.ts";
import { settled } from "../../base/testing/mod.ts";
import type {
  CertificateSet,
  GatewayReport,
  GatewayUpdate,
  HttpSite,
  PublicGateway,
} from "../../service/agent_api/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { AgentFeed, gatewayUpdates } from "./mod.ts";

const SHOP: HttpSite = { service: "shop", hosts: ["shop.example"], path: "/", methods: null };
const PUBLIC: PublicGateway = {
  httpPort: 80,
  httpsPort: 443,
  acmeUrl: "https://ca.test/",
  acmeEmail: null,
  acmeCa: null,
};
const SET: CertificateSet = {
  version: "1",
  certificates: [{ host: "shop.example", chain: "c", key: "k" }],
  challenges: [],
};
const NEVER = new Promise<never>(() => {});

class FakeAgent {
  readonly ending = new AbortController();
  readonly changes = [new Notifier()] as const;
  published: HttpSite[] | Error = [];
  loaded: string | undefined;
  siteReads = 0;
  isFrozen = false;

  members = () => this.#answer([]);
  discover = () => this.#answer([]);
  services = () => this.#answer([]);
  ports = () => this.#answer([]);
  rules = () => this.#answer([]);
  zone = () => this.#answer(null);
  sites = () => (this.siteReads++, this.#answer(this.published));
  certificates = (_: PublicGateway, loaded: string) =>
    this.#answer((this.loaded = loaded) === SET.version ? null : SET);
  close = () => Promise.resolve();

  async *watch(): AsyncGenerator<never[], void, void> {
    yield [];
    await NEVER;
  }

  async *feedGateway(reports: AsyncIterable<GatewayReport>): AsyncGenerator<GatewayUpdate, void, void> {
    await this.#answer(undefined);
    for await (const update of gatewayUpdates(this, reports, this.ending.signal)) yield this.#answer(update);
  }

  async #answer<T>(value: T | Error): Promise<T> {
    if (this.ending.signal.aborted) throw new CellError("UNAVAILABLE", "the agent has ended");
    if (value instanceof Error) throw value;
    return this.isFrozen ? NEVER : value;
  }
}

let stopping: AbortController;
let agent: FakeAgent;

beforeEach(() => {
  jest.useFakeTimers();
  stopping = new AbortController();
});

afterEach(() => {
  stopping.abort();
  jest.useRealTimers();
});

async function pass(durationMs: number): Promise<void> {
  await settled();
  for (let leftMs = durationMs; leftMs > 0; leftMs -= 50) {
    jest.advanceTimersByTime(50);
    await settled();
  }
}

async function following(first: FakeAgent): Promise<AgentFeed> {
  agent = first;
  const feed = new AgentFeed(
    stopping.signal,
    async () => agent.ending.signal.aborted ? undefined : agent as unknown as AgentClient,
  );
  await feed.follow();
  await pass(100);
  return feed;
}

test("a new site arrives without a timer, and an unchanged one is not sent again", async () => {
  const feed = await following(new FakeAgent());
  agent.published = [SHOP];
  agent.changes[0].notify();
  await pass(0);
  const { sites, cluster } = feed.state;
  expect(sites).toEqual([SHOP]);
  agent.published = [{ ...SHOP }];
  await pass(10 * SECOND);
  expect(feed.state.sites).toBe(sites);
  expect(feed.state.cluster).toBe(cluster);
});

test("a frozen agent delays only the first request, and is given up for the next agent", async () => {
  const feed = await following(Object.assign(new FakeAgent(), { published: [SHOP] }));
  agent.isFrozen = true;
  await Promise.all([feed.confirm(0, 250), pass(300)]);
  await feed.confirm(0, 250);
  await pass(12 * SECOND);
  expect([feed.state.sites, feed.isAbsent]).toEqual([[SHOP], false]);
  agent = new FakeAgent();
  await pass(6 * SECOND);
  expect(feed.state.sites).toEqual([]);
});

test("the sites are awaited only from an agent that runs and can list them", async () => {
  const feed = await following(Object.assign(new FakeAgent(), { published: new Error("not yet") }));
  expect(feed.awaitsSites).toBe(true);
  agent.ending.abort();
  await pass(2 * SECOND);
  expect(feed.awaitsSites).toBe(false);
  agent = new FakeAgent();
  await pass(2 * SECOND);
  expect([feed.isAbsent, feed.awaitsSites]).toEqual([false, false]);
});

test("the stream ends with its signal, even while its readings hang", async () => {
  const source = Object.assign(new FakeAgent(), { isFrozen: true });
  const next = gatewayUpdates(source, { [Symbol.asyncIterator]: () => ({ next: () => NEVER }) }, stopping.signal)
    .next();
  stopping.abort();
  expect((await next).done).toBe(true);
});

describe("an agent", () => {
  test("confirms the sites with one reading for many requests", async () => {
    const feed = await following(new FakeAgent());
    agent.published = [SHOP];
    agent.siteReads = 0;
    await Promise.all(Array.from({ length: 100 }, () => feed.confirm(10, MINUTE)));
    expect([feed.state.sites, agent.siteReads]).toEqual([[SHOP], 1]);
  });

  test("gives keys only to a public gateway, and hears when they are loaded", async () => {
    const feed = await following(new FakeAgent());
    expect([feed.state.certificates, agent.loaded]).toEqual([undefined, undefined]);
    feed.reportPublic(PUBLIC, "");
    await pass(100);
    expect(feed.state.certificates).toEqual(SET);
    feed.reportPublic(PUBLIC, SET.version);
    await pass(100);
    expect(agent.loaded).toBe(SET.version);
  });

  test("leaves the gateway its last state, and the next agent hears the same report", async () => {
    const feed = await following(Object.assign(new FakeAgent(), { published: [SHOP] }));
    feed.reportPublic(PUBLIC, "0");
    agent.published = new Error("the sites cannot be read");
    await pass(2 * SECOND);
    agent.ending.abort();
    await pass(2 * SECOND);
    expect([feed.isAbsent, feed.state.sites, feed.state.certificates]).toEqual([true, [SHOP], SET]);
    agent = new FakeAgent();
    await pass(2 * SECOND);
    expect([feed.isAbsent, feed.state.sites, agent.loaded]).toEqual([false, [], "0"]);
  });
});
