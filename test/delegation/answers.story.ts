/** dig and unbound ask one public node for its delegated name. The node is behind 1:1 NAT, and also has IPv6. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { ADDRESSES, INTERNET_ADDRESS, TRANSLATED_VPS_ADDRESS, until, VPS_IPV6_ADDRESS } from "../harness/mod.ts";
import type { Delegated } from "./fixtures/dns_servers.ts";
import { DnsStage, lacksDnsStage, ZONE } from "./fixtures/dns_stage.ts";

const SERVER = "ns-203-0-113-99.example.com";
const RESOLVED = "127.0.0.53";
const RECORDS = [
  `${ZONE}. NS ${SERVER}.`,
  `${SERVER}. A ${TRANSLATED_VPS_ADDRESS}`,
  `${SERVER}. AAAA ${VPS_IPV6_ADDRESS}`,
];

describe.skipIf(lacksDnsStage())("a delegated name", () => {
  let stage: DnsStage;

  const dig = (question: string, server = TRANSLATED_VPS_ADDRESS): Promise<string> =>
    stage.dig("ann", server, `+norecurse ${question}`);
  const check = async (): Promise<Delegated> => JSON.parse((await stage.delegate(ZONE, "--json")).stdout);
  const listeners = async (): Promise<string[]> =>
    [...(await stage.runOn("vps", ["ss", "-Hlntu", "sport = :53"])).matchAll(/^(\w+) .* (\S+):53 /gm)]
      .map(([, protocol, host]) => `${protocol} ${host}`).filter((line) => !line.includes(RESOLVED)).sort();

  beforeAll(async () => {
    const network = [`addresses = ["${TRANSLATED_VPS_ADDRESS}", "${VPS_IPV6_ADDRESS}"]`];
    stage = await DnsStage.start({ hasIpv6: true, nodes: { vps: { network }, ann: {} } }, ["vps"]);
    await stage.publish([]);
    // This unbound has the address of systemd-resolved.
    await stage.startUnbound("vps", RESOLVED);
  });
  afterAll(() => stage?.[Symbol.asyncDispose]());

  test("port 53 stays closed without the command, and after a wrong name", async () => {
    for (const name of ["example.com", "*.edge.example.com", "203.0.113.7"]) {
      expect((await stage.delegate(name)).stderr).toContain("expected a name below your domain");
    }
    expect((await stage.delegate(ZONE, "--remove")).stderr).toContain("is not delegated");
    expect(await listeners()).toEqual([]);
  });

  test("the command opens the port beside systemd-resolved, and prints the records to add", async () => {
    const { exit, stdout, stderr } = await stage.delegate(ZONE);
    expect(exit, stderr).toBe(0);
    expect(stdout.replace(/ +/g, " ").trim().split("\n")).toEqual([
      "NAME TYPE VALUE STATE",
      `${ZONE} NS ${SERVER} missing`,
      `${SERVER} A ${TRANSLATED_VPS_ADDRESS} missing`,
      `${SERVER} AAAA ${VPS_IPV6_ADDRESS} missing`,
    ]);
    expect(stderr).toContain("records are missing");
    const hosts = [ADDRESSES.vps, `[${VPS_IPV6_ADDRESS}]`];
    expect(await listeners()).toEqual(["tcp", "udp"].flatMap((one) => hosts.map((host) => `${one} ${host}`)));
    expect((await stage.home.node("ann").ok(["domains"])).stderr)
      .toContain(`${ZONE} is delegated to the public nodes. Serving now: vps (${TRANSLATED_VPS_ADDRESS}, `);
    expect((await stage.delegate("other.example.com")).stderr).toContain(`${ZONE} is delegated`);
  });

  test("the check finds a record that leads nowhere, and a closed firewall", async () => {
    await stage.publish([...RECORDS, `${ZONE}. NS old.example.com.`]);
    using _ = stage.home.network.closePort("vps", 53);
    const { records, problems } = await check();
    expect(records.map(({ isPresent }) => isPresent)).toEqual([true, true, true]);
    expect(problems).toEqual([
      expect.stringContaining(`${ZONE} NS old.example.com is not needed`),
      expect.stringContaining(`${TRANSLATED_VPS_ADDRESS}:53 over TCP.`),
      expect.stringContaining(`[${VPS_IPV6_ADDRESS}]:53 over TCP.`),
    ]);
  });

  test("the check passes with the printed records", async () => {
    await stage.publish(RECORDS);
    expect((await check()).problems).toEqual([]);
  });

  test("the name and all below it have the public addresses, in the case of the question", async () => {
    for (const way of ["+notcp", "+tcp"]) {
      const reply = await dig(`${way} Pr-7.sHop.EDGE.example.Com A`);
      expect(reply).toContain("flags: qr aa; QUERY: 1, ANSWER: 1, AUTHORITY: 0");
      expect(reply).toContain(`Pr-7.sHop.EDGE.example.Com. 5 IN A ${TRANSLATED_VPS_ADDRESS}`);
      expect(await dig(`${way} +short ${ZONE} AAAA`, VPS_IPV6_ADDRESS)).toBe(`${VPS_IPV6_ADDRESS}\n`);
    }
    expect(await dig(`+short ${ZONE} NS`)).toBe(`${SERVER}.\n`);
    expect(await dig(`+short ${ZONE} SOA`)).toBe(`${SERVER}. hostmaster.example.com. 1 3600 600 43200 5\n`);
    expect(await dig(`+short +notcp ${ZONE} ANY`)).toBe(`${TRANSLATED_VPS_ADDRESS}\n`);
  });

  test("EDNS is answered as it is asked", async () => {
    expect(await dig(`+noedns ${ZONE}`)).not.toContain("OPT");
    const unknown = await dig(`+ednsopt=65001:00 +ednsflags=0x80 ${ZONE}`);
    expect(unknown).toMatch(/status: NOERROR[^]*EDNS: version: 0, flags:; udp: 1232\n;; QUESTION/);
    expect(await dig(`+dnssec ${ZONE}`)).toContain("EDNS: version: 0, flags: do;");
    expect(await dig(`+edns=1 +noednsnegotiation ${ZONE}`)).toMatch(/status: BADVERS[^]*ANSWER: 0[^]*version: 0/);
  });

  test.each([`${ZONE} CAA`, `shop.${ZONE} CAA`, `${ZONE} TYPE65280`, `${ZONE} HTTPS`, `a.${ZONE} NS`, `a.${ZONE} SRV`])(
    "%s has no records, and no error",
    async (question) => {
      const reply = await dig(question);
      expect(reply).toMatch(/status: NOERROR.*\n.*flags: qr aa; QUERY: 1, ANSWER: 0, AUTHORITY: 1/);
      expect(reply).toContain(`${ZONE}. 5 IN SOA ${SERVER}.`);
    },
  );

  test.each([
    "example.com",
    "xedge.example.com",
    ". NS",
    "gateway.service.cell",
    "vps.node.cell",
    "version.bind CH TXT",
  ])(
    "%s is refused, without recursion",
    async (question) => {
      expect(await dig(`+recurse ${question}`)).toMatch(
        /status: REFUSED.*\n.*flags: qr rd; QUERY: 1, ANSWER: 0, AUTHORITY: 0/,
      );
    },
  );

  test("the zone cannot be transferred", async () => {
    expect(await dig(`${ZONE} AXFR`)).toContain("Transfer failed");
  });

  test("unbound follows a CNAME record to the node", async () => {
    // The data center does not translate its own packets, so its resolver needs the VPS's own address.
    await stage.publish([RECORDS[0]!, `${SERVER}. A ${ADDRESSES.vps}`, `shop.example.com. CNAME ${ZONE}.`]);
    expect(await stage.dig("ann", INTERNET_ADDRESS, "+short shop.example.com"))
      .toBe(`${ZONE}.\n${TRANSLATED_VPS_ADDRESS}\n`);
    expect(await stage.dig("ann", INTERNET_ADDRESS, "shop.example.com CAA")).toContain("status: NOERROR");
  });

  test("a new gateway takes the port over", async () => {
    await stage.home.node("vps").ok(["restart", "gateway"]);
    await until(async () => await dig(`+short ${ZONE}`) === `${TRANSLATED_VPS_ADDRESS}\n`, "the new gateway's answer");
  });

  test("--remove closes the port", async () => {
    expect((await stage.delegate(ZONE, "--remove")).exit).toBe(0);
    await until(async () => (await listeners()).length === 0, "port 53 to close");
    expect((await stage.home.node("ann").ok(["domains"])).stderr).not.toContain(ZONE);
  });

  test("the command and health name another program that has the port, until it has gone", async () => {
    const other = await stage.startUnbound("vps", ADDRESSES.vps);
    const taken = `listening at ${ADDRESSES.vps}:53: another program has the port`;
    expect((await check()).problems).toContain(`vps does not answer for ${ZONE}: ${taken}`);
    const health = await stage.home.node("vps").cell(["health"]);
    expect(health.stdout + health.stderr).toContain(taken);
    await other.kill();
    await until(async () => await dig(`+short ${ZONE}`) === `${TRANSLATED_VPS_ADDRESS}\n`, "the gateway's answer");
  });

  test("a normal user needs the capability that the unit of cell setup grants, and no more", async () => {
    const vps = stage.home.node("vps");
    await vps.ok(["down"]);
    await stage.runOn("vps", ["sh", "-c", "echo 80 > /proc/sys/net/ipv4/ip_unprivileged_port_start"]);
    await vps.up();
    const reason = "may not open ports below 1024. See cell health there";
    await until(async () => (await stage.delegate(ZONE)).stderr.includes(reason), "the reason");
    await vps.ok(["down"]);
    const [nsenter, network] = vps.command;
    const user = ["--reuid=65534", "--regid=65534", "--clear-groups"];
    const grant = ["--inh-caps=+net_bind_service", "--ambient-caps=+net_bind_service"];
    const command = [nsenter!, network!, "setpriv", ...user, ...grant, vps.command.at(-1)!];
    await vps.ok(["up"], { command, env: { CELL_LOW_PORTS: "gateway" } });
    await until(async () => await dig(`+short ${ZONE}`) === `${TRANSLATED_VPS_ADDRESS}\n`, "the gateway's answer");
  });
});
