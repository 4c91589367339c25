/** The usual reasons for which an authority gives no certificate, and what the user is told. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { DAY, HOUR, MINUTE, SECOND } from "../../lib/base/mod.ts";
import { ADDRESSES, type ClusterNode, INTERNET_ADDRESS, until } from "../harness/mod.ts";
import { type Domain, lacksPublicStage, PublicStage } from "./fixtures/public_stage.ts";

const NO_ADDRESS = /^the name does not lead here: give .* an A or AAAA record/;
const OTHER_SERVER = 'Bun.serve({ port: 80, fetch: () => new Response("", { status: 404 }) }); console.log("ready")';

describe.skipIf(lacksPublicStage())("certificates that fail", () => {
  let stage: PublicStage;
  let vps: ClusterNode, ann: ClusterNode;

  /** Deploys a service as SERVICE.example.com, which has these addresses. Resolves to that host. */
  async function publish(service: string, ...addresses: string[]): Promise<string> {
    const host = `${service}.example.com`;
    await stage.pebble.setAddresses(host, ...addresses);
    await stage.deploySite(service, host);
    return host;
  }

  /** Expects `cell domains` on the board to explain the failure in one line, without the codes of ACME. */
  async function expectExplanation(host: string, sentence: RegExp): Promise<Domain> {
    const domain = await stage.untilDomain(host, ({ error }) => error !== null);
    expect(domain.error).toMatch(sentence);
    expect(domain.error).not.toMatch(/\n|urn:ietf/);
    expect((await ann.cell(["domains"])).stdout).toContain(domain.error!);
    return domain;
  }

  /** Points the name at the VPS, and expects `cell domains renew` on the board to get the certificate. */
  async function repair(host: string): Promise<void> {
    await stage.pebble.setAddresses(host, ADDRESSES.vps);
    await ann.ok(["domains", "renew", host]);
    await stage.untilDomain(host, ({ certificate, error }) => certificate === "acme" && error === null);
    await stage.untilServed(host);
  }

  /** Kills the agent. The order for a new service, `witness`, shows that the next agent has looked for work. */
  async function expectBackoffToSurviveRestart({ host, renewsAt }: Domain, witness: string): Promise<void> {
    const failedAtMs = Date.now();
    await vps.killAgent();
    await vps.up();
    await stage.untilServed(await publish(witness, ADDRESSES.vps));
    // The agent knows the authority's time only to the second.
    const dueMs = new Date(renewsAt!).getTime() - 2 * SECOND;
    const tries = stage.pebble.front.exchanges.filter(({ hosts }) => hosts.includes(host));
    expect(dueMs).toBeGreaterThan(tries[0]!.atMs + 10 * SECOND);
    expect(tries.filter(({ atMs }) => atMs > failedAtMs && atMs < dueMs)).toEqual([]);
  }

  async function metric(name: string, host: string): Promise<number> {
    const { stdout } = await stage.runOn("vps", ["curl", "-sS", "http://127.0.0.1:8080/metrics"]);
    return Number(new RegExp(`^${name}{.*host="${host}".*} (.+)$`, "m").exec(stdout)?.[1]);
  }

  beforeAll(async () => {
    stage = await PublicStage.start();
    vps = stage.home.node("vps");
    ann = stage.home.node("ann");
    await stage.makePublic("vps");
  });

  afterAll(() => stage?.[Symbol.asyncDispose]());

  test("a name without an address waits across a restart, until the user renews it", async () => {
    const host = await publish("nameless");
    const domain = await expectExplanation(host, NO_ADDRESS);
    expect(domain).toMatchObject({ certificate: "none", expiresAt: null });
    await expectBackoffToSurviveRestart(domain, "first");
    await repair(host);
  });

  test("a name leads to another server", async () => {
    const server = stage.startOn("datacenter", [process.execPath, "--eval", OTHER_SERVER]);
    await server.until(() => server.stdout !== "", "the other server to listen");
    const host = await publish("moved", INTERNET_ADDRESS);
    await expectExplanation(host, /^the name does not lead here: another server/);
    await repair(host);
  });

  test("port 80 is closed", async () => {
    {
      using _firewall = stage.home.network.closePort("vps", 80);
      await expectExplanation(await publish("closed", ADDRESSES.vps), /^port 80 is closed/);
    }
    await repair("closed.example.com");
  });

  test("an authority that has forgotten the account gets a new one", async () => {
    await stage.untilServed(await publish("before", ADDRESSES.vps));
    await stage.pebble.forgetEverything();
    await stage.untilServed(await publish("after", ADDRESSES.vps));
    // The authority does not know the certificate that this order replaces.
    const { serial } = await stage.visit("before.example.com");
    await ann.ok(["domains", "renew", "before.example.com"]);
    await until(async () => (await stage.untilServed("before.example.com")).serial !== serial, "a new certificate");
  });

  test("a rate limit is waited out for its Retry-After, across a restart", async () => {
    const { front } = stage.pebble;
    const startedAtMs = Date.now();
    front.rateLimitSeconds = 30 * HOUR / SECOND;
    const domain = await expectExplanation(await publish("many", ADDRESSES.vps), /^a limit of the authority is reached/)
      .finally(() => front.rateLimitSeconds = undefined);
    expect(new Date(domain.renewsAt!).getTime()).toBeGreaterThan(startedAtMs + 30 * HOUR - MINUTE);
    await expectBackoffToSurviveRestart(domain, "second");
    expect(front.exchanges.filter(({ hosts }) => hosts.includes(domain.host))).toHaveLength(1);
    await ann.ok(["rm", "many"]);
  });

  test("cell health and /metrics tell of a failed renewal while the old certificate serves", async () => {
    const host = await publish("shop", ADDRESSES.vps);
    const { serial } = await stage.untilServed(host);
    const health = async (): Promise<string> => Object.values(await vps.cell(["health"])).join("\n");
    expect(await health()).not.toContain(host);

    // With 20 of 90 days left by the authority's clock, the renewal is due.
    await stage.pebble.setAddresses(host);
    stage.pebble.front.clockShiftMs = 70 * DAY;
    await vps.ok(["restart", "nucleus"]);
    const { expiresAt } = await expectExplanation(host, NO_ADDRESS);
    expect(await health()).toContain(host);
    await until(async () => await metric("cell_certificate_failing", host) === 1, "the metric of the failure");
    expect(await metric("cell_certificate_expiry_timestamp_seconds", host)).toBe(
      new Date(expiresAt!).getTime() / SECOND,
    );
    expect(await stage.visit(host)).toMatchObject({ serial });

    stage.pebble.front.clockShiftMs = 0;
    await repair(host);
    expect(await health()).not.toContain(host);
    await until(async () => await metric("cell_certificate_failing", host) === 0, "the metric to recover");
  });
});
