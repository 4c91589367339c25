/**
 * Two public nodes order wildcards through their delegated name. pebble and the nodes ask unbound, which follows the
 * provider's NS and CNAME records.
 */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { chmodSync } from "node:fs";
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import { DnsStage, lacksDnsStage, ZONE } from "../../delegation/fixtures/dns_stage.ts";
import { ADDRESSES, type HomeMachine, INTERNET_ADDRESS, Machine, until } from "../../harness/mod.ts";
import { lacksPublicStage, PublicStage } from "../fixtures/public_stage.ts";

const BASE = "shop.example.com";
const WILDCARD = `*.${BASE}`;
const CHALLENGE = `_acme-challenge.${BASE}`;
const CNAME = `${CHALLENGE}. CNAME _acme-challenge.${ZONE}.`;
const PREVIEWS = `*.preview.example.com. CNAME ${ZONE}.`;

describe.skipIf(lacksPublicStage() || lacksDnsStage() || lacksTools("nft"))("wildcard certificates", () => {
  const cleanup = new AsyncDisposableStack();
  let dns: DnsStage, stage: PublicStage;
  let orderer: HomeMachine, other: HomeMachine;

  /** Gives the provider NS records for these machines, and other records. */
  function publish(machines: readonly HomeMachine[], ...records: string[]): Promise<void> {
    return dns.publish([
      ...machines.flatMap((machine) => [
        `${ZONE}. NS ${machine}.example.com.`,
        `${machine}.example.com. A ${ADDRESSES[machine]}`,
      ]),
      ...records,
    ]);
  }

  async function changeFirewall(machine: HomeMachine, command: string): Promise<void> {
    expect(await stage.runOn(machine, ["nft", command])).toMatchObject({ exit: 0 });
  }

  /** The TXT values that the resolver finds for the wildcard and its base name. */
  async function texts(): Promise<string[]> {
    return (await dns.dig("datacenter", INTERNET_ADDRESS, `+short TXT ${CHALLENGE}`)).match(/".*"/g) ?? [];
  }

  /** Holds the next two orders open, and returns the TXT values of that moment. */
  async function textsOfTwoOrders(): Promise<string[]> {
    using first = stage.pebble.front.hold("finalize");
    using second = stage.pebble.front.hold("certificate");
    await Promise.all([first.reached(), second.reached()]);
    return await texts();
  }

  /** Waits until both public nodes serve a host with the newest certificate. */
  async function untilNewestServed(host: string): Promise<void> {
    const { front } = stage.pebble;
    for (const machine of [orderer, other]) {
      await until(
        async () => (await stage.visit(host, machine)).serial === front.serials.at(-1),
        () => `${machine} to serve ${host}:\n${front.history()}`,
      );
    }
  }

  beforeAll(async () => {
    const files = cleanup.use(new Machine());
    const resolvConf = files.write("resolv.conf", `nameserver ${INTERNET_ADDRESS}\n`);
    chmodSync(resolvConf, 0o644);
    const nodes = { vps: {}, ann: {}, vps2: {} };
    dns = cleanup.use(await DnsStage.start({ nodes, hasSecondVps: true, resolvConf }, []));
    await using building = new AsyncDisposableStack();
    stage = cleanup.use(await PublicStage.on(dns.home, { resolver: INTERNET_ADDRESS }, building));
    const members = (await stage.home.node("ann").members()).filter(({ isSelf }) => !isSelf);
    [orderer, other] = members.sort((one, next) => one.id < next.id ? -1 : 1).map(({ name }) => name) as [
      HomeMachine,
      HomeMachine,
    ];
    for (const machine of [orderer, other]) await stage.makePublic(machine);
  });

  afterAll(() => cleanup.disposeAsync());

  test("Cell names what a wildcard lacks, and orders nothing meanwhile", async () => {
    expect(await stage.deploySite("tenants", WILDCARD)).toContain("run cell domains delegate NAME");
    await publish([other]);
    await stage.home.node("ann").ok(["domains", "delegate", ZONE]);
    await stage.untilDomain(WILDCARD, ({ error }) => error?.includes(`"${CNAME}"`) === true);
    expect((await stage.home.node(other).cell(["health", "--all"])).stdout).toContain(CNAME);
    expect(stage.pebble.front.orders()).toBe(0);
  });

  test("pebble issues a wildcard and its base name, though its queries reach only the other node", async () => {
    const closed = "th dport { 53, 80 } reject";
    await changeFirewall(orderer, `table inet test { chain in { type filter hook input priority 0; ${closed}; }; }`);
    await publish([other], CNAME, PREVIEWS);
    const [printed, values] = await Promise.all([
      stage.deploySite("tenants", WILDCARD, BASE, `www.${BASE}`),
      textsOfTwoOrders(),
    ]);
    expect(values).toHaveLength(2);
    for (const host of [WILDCARD, BASE, `www.${BASE}`]) expect(printed).toContain(`https://${host} (certificate until`);
    for (const machine of [orderer, other]) {
      for (const host of [`any.${BASE}`, BASE, `www.${BASE}`]) {
        expect((await stage.untilServed(host, machine)).body).toBe(`Hello from ${host}`);
      }
    }
    expect((await stage.home.node(orderer).ok(["logs", "nucleus"])).stdout).toContain(`${WILDCARD} has a new cert`);
    expect([WILDCARD, BASE].map((host) => stage.pebble.front.orders(host))).toEqual([1, 1]);
  });

  test("the wildcard is renewed when the authority asks, and its TXT record goes afterwards", async () => {
    const { front } = stage.pebble;
    front.suggestRenewal(Date.now(), (await stage.visit(`any.${BASE}`, other)).serial);
    // An agent asks for renewal information at its start, and otherwise only after hours.
    await stage.home.node(orderer).ok(["restart", "nucleus"]);
    await until(() => front.certificates(`any.${BASE}`) === 2, () => `a renewal:\n${front.history()}`);
    await untilNewestServed(`any.${BASE}`);
    expect(front.orders(WILDCARD)).toBe(2);
    await until(async () => (await texts()).length === 0, "the TXT record to go");
  });

  test("previews, and names below the delegated one, share a wildcard that nobody has published", async () => {
    const ann = stage.home.node("ann");
    const { front } = stage.pebble;
    const before = front.orders();
    ann.write(
      "blog/cell.toml",
      '[app]\nname = "blog"\n[stage."*".web.http]\nhosts = ["{stage}.preview.example.com"]\n',
    );
    ann.write("blog/web/cell.toml", '[cell.http]\nstatic = "public"\n');
    ann.write("blog/web/public/index.html", "a preview");
    for (const name of ["pr-1", "pr-2"]) {
      await ann.ok(["deploy", "blog", "--stage", name, "--observe=0s"]);
      await untilNewestServed(`${name}.preview.example.com`);
    }
    await stage.deploySite("wiki", `wiki.${ZONE}`, `docs.${ZONE}`);
    await untilNewestServed(`docs.${ZONE}`);
    expect(front.exchanges.flatMap(({ hosts }) => hosts).slice(before)).toEqual(["*.preview.example.com", `*.${ZONE}`]);
  });

  test("a node whose agent is down leaves the answer to the node that orders", async () => {
    await changeFirewall(orderer, "delete table inet test");
    await publish([orderer, other], CNAME);
    await stage.home.node(other).killAgent();
    const ask = (type: string): Promise<string> =>
      dns.dig("datacenter", ADDRESSES[other], `+timeout=1 +tries=1 ${type} _acme-challenge.${ZONE}`);
    await until(async () => (await ask("A")).includes("status: NOERROR"), "the gateway to answer alone");
    expect(await ask("TXT")).toContain("timed out");
    await stage.home.node(orderer).ok(["domains", "renew", WILDCARD]);
    await stage.home.node(other).up();
    await untilNewestServed(`any.${BASE}`);
    expect(stage.pebble.front.orders(WILDCARD)).toBe(3);
  });
});
