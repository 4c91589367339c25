/** A user publishes a board behind a home router under a domain, through a VPS. Each test goes on where the last one ended. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { DAY } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { ADDRESSES, type ClusterNode, until, VPS_IPV6_ADDRESS } from "../harness/mod.ts";
import { startNamespaceRelay } from "../harness/namespace_relay.ts";
import { openInChromium, trustRootInChromium } from "./fixtures/chromium.ts";
import { OwnAuthority } from "./fixtures/own_authority.ts";
import { lacksPublicStage, PublicStage } from "./fixtures/public_stage.ts";

const HOST = "shop.example.com";
const GREETING = `Hello from ${HOST}`;
const SEALED = "**/domain-*.sealed";
/** A private key in PEM, also inside a string of JSON. */
const PEM_KEY = /-----BEGIN (?:EC )?PRIVATE KEY-----[\w+/=\\\s]+-----END (?:EC )?PRIVATE KEY-----/g;

function filesIn(folder: string, pattern: string): string[] {
  return [...new Bun.Glob(pattern).scanSync({ cwd: folder, absolute: true, dot: true })];
}

/** The files in a home that have the certificate's private key as PEM, or any private key of that curve as JWK. */
async function filesWithKeyOf(certificate: X509Certificate, { home }: ClusterNode): Promise<string[]> {
  const found: string[] = [];
  for (const path of filesIn(home, "**")) {
    // The agent renames its temporary files meanwhile.
    const text = await Bun.file(path).text().catch(() => "");
    const keys = (text.match(PEM_KEY) ?? []).map((pem) => createPrivateKey(pem.replaceAll("\\n", "\n")));
    const hasJwk = text.includes('"P-256"') && /"d":\s*"/.test(text);
    if (hasJwk || keys.some((key) => certificate.checkPrivateKey(key))) found.push(path);
  }
  return found;
}

describe.skipIf(lacksPublicStage() || lacksTools("openssl"))("the first domain", () => {
  let stage: PublicStage;
  let vps: ClusterNode, ann: ClusterNode;

  /** The certificate that the VPS shows for a name, trusted or not. */
  async function shownCertificate(host: string): Promise<X509Certificate | undefined> {
    const command = ["openssl", "s_client", "-connect", `${ADDRESSES.vps}:443`, "-servername", host];
    const { stdout } = await stage.runOn("datacenter", command);
    return stdout.includes("BEGIN CERTIFICATE") ? new X509Certificate(stdout) : undefined;
  }

  /** Expects the VPS to serve the same certificate after `disaster`, without a new order. */
  async function expectCertificateToSurvive(disaster: () => Promise<void>): Promise<void> {
    const before = await stage.untilServed(HOST);
    const orders = stage.pebble.front.orders();
    await disaster();
    expect((await stage.untilServed(HOST)).serial).toBe(before.serial!);
    expect(stage.pebble.front.orders()).toBe(orders);
  }

  beforeAll(async () => {
    stage = await PublicStage.start({ nodes: { vps: {}, ann: {}, bob: {} }, rttMs: 30, hasIpv6: true });
    vps = stage.home.node("vps");
    ann = stage.home.node("ann");
    await stage.pebble.setAddresses(HOST, ADDRESSES.vps);
  });

  afterAll(() => stage?.[Symbol.asyncDispose]());

  test("without a public node, a deploy with hosts names the missing command", async () => {
    expect(await stage.deploySite("early", "early.example.com")).toContain("cell deploy gateway --public");
    await ann.ok(["rm", "early"]);
  });

  test("after one setting on the VPS and one deploy on a board, curl reaches the service", async () => {
    await stage.makePublic("vps");
    const printed = await stage.deploySite("web", HOST);
    expect(await stage.curl([`https://${HOST}/`])).toEqual({ exit: 0, stdout: GREETING, stderr: "" });
    const lastDay = (await shownCertificate(HOST))!.validToDate.toISOString().slice(0, 10);
    expect(printed).toContain(`web is deployed: https://${HOST} (certificate until ${lastDay})`);
    expect(stage.pebble.front.orders(HOST)).toBe(1);
  });

  for (const address of [ADDRESSES.vps, VPS_IPV6_ADDRESS]) {
    test.each(["1.1", "2"])(`${address} answers HTTP/%s`, async (version) => {
      const { stdout } = await stage.curl([`--http${version}`, "-w", " %{http_version}", `https://${HOST}/`], address);
      expect(stdout).toBe(`${GREETING} ${version}`);
    });

    test(`port 80 of ${address} redirects`, async () => {
      const { stdout } = await stage.curl(["--location", "-w", " %{url_effective}", `http://${HOST}/a?b=c`], address);
      expect(stdout).toBe(`${GREETING} https://${HOST}/a?b=c`);
    });
  }

  test("Go accepts the chain", async () => {
    expect(await stage.visit(HOST)).toMatchObject({ protocol: "HTTP/2.0", body: GREETING });
  });

  test.skipIf(lacksTools("chromium", "certutil"))("Chromium accepts the chain once it trusts the root", async () => {
    expect(await openInChromium(stage, HOST)).toContain("ERR_CERT_AUTHORITY_INVALID");
    await trustRootInChromium(stage);
    expect(await openInChromium(stage, HOST)).toContain(GREETING);
  });

  test("cell domains on another board shows the certificate and its renewal", async () => {
    const { validToDate } = (await shownCertificate(HOST))!;
    const { stdout } = await stage.home.node("bob").ok(["domains"]);
    expect(stdout).toMatch(new RegExp(`${HOST} +web .*${validToDate.toISOString().slice(0, 10)}`));
    const domain = await stage.untilDomain(HOST);
    expect(domain).toMatchObject({ services: ["web"], certificate: "acme", error: null });
    expect(new Date(domain.expiresAt!)).toEqual(validToDate);
    const daysLeft = (validToDate.getTime() - new Date(domain.renewsAt!).getTime()) / DAY;
    expect(daysLeft).toBeWithin(28, 32);
  });

  test("an unknown name gets no certificate, and causes no order", async () => {
    const unknown = "unknown.example.com";
    const later = "ipv6.example.com";
    await stage.pebble.setAddresses(unknown, ADDRESSES.vps);
    expect((await shownCertificate(unknown))?.subjectAltName ?? "").not.toContain("example.com");
    expect((await stage.curl(["--insecure", "--fail", `https://${unknown}/`])).exit).not.toBe(0);
    expect((await stage.curl(["--fail", `http://${unknown}/`])).exit).not.toBe(0);
    // A later order shows that the agent has looked for work since. Pebble validates this one over IPv6.
    await stage.pebble.setAddresses(later, VPS_IPV6_ADDRESS);
    await stage.deploySite("later", later);
    await stage.untilServed(later);
    expect(stage.pebble.front.orders(unknown)).toBe(0);
  });

  test("an open WebSocket survives the deploy of another service with a new certificate", async () => {
    const path = join(stage.client.folder, "https.sock");
    const route = { from: { path }, to: { host: ADDRESSES.vps, port: 443 } };
    await using _relay = await startNamespaceRelay(stage.home.network.namespacePath("datacenter"), [route]);
    const tls = { ca: readFileSync(stage.pebble.rootFile, "utf8"), serverName: HOST };
    const socket = new WebSocket(`wss+unix://${path}`, { tls, headers: { host: HOST } });
    const events: string[] = [];
    socket.onmessage = ({ data }) => events.push(data);
    socket.onclose = ({ code }) => events.push(`closed with ${code}`);
    await once(socket, "open");
    // The second change also ends whatever the first has left to drain.
    for (const service of ["blog", "wiki"]) {
      await stage.pebble.setAddresses(`${service}.example.com`, ADDRESSES.vps);
      await stage.deploySite(service, `${service}.example.com`);
      await stage.untilServed(`${service}.example.com`);
      socket.send(service);
      expect(await until(() => events.shift(), "the echo")).toBe(service);
    }
    socket.close();
  });

  test("a user's own wildcard certificate is served without an order", async () => {
    const wildcard = "*.own.example.com";
    const authority = await OwnAuthority.create();
    const orders = stage.pebble.front.orders();
    const { cert, key } = await authority.issue(wildcard);
    await vps.ok(["domains", "cert", wildcard, vps.write("chain.pem", cert), vps.write("key.pem", key)]);
    await stage.deploySite("tenants", wildcard, "www.own.example.com");
    const root = stage.client.write("own_root.pem", authority.root);
    for (const host of ["a.own.example.com", "www.own.example.com"]) {
      expect(await stage.curl(["--cacert", root, `https://${host}/`])).toEqual({
        exit: 0,
        stdout: `Hello from ${host}`,
        stderr: "",
      });
    }
    expect(await stage.untilDomain(wildcard)).toMatchObject({ certificate: "own" });
    expect(stage.pebble.front.orders()).toBe(orders);
  });

  test("only the VPS has the keys, and only sealed", async () => {
    const { nodes } = stage.home.cluster;
    expect(nodes.filter(({ home }) => filesIn(home, SEALED).length > 0).map(({ name }) => name)).toEqual(["vps"]);
    for (const host of [HOST, "a.own.example.com"]) {
      const certificate = (await shownCertificate(host))!;
      for (const node of nodes) expect(await filesWithKeyOf(certificate, node)).toEqual([]);
    }
  });

  test("a power cut of the VPS needs no new order", () =>
    expectCertificateToSurvive(async () => {
      await stage.home.cutPower("vps");
      await stage.home.boot("vps");
    }));

  test("a backup without --keys has no certificate", async () => {
    const elsewhere = join(vps.folder, "elsewhere");
    await vps.ok(["backup", "plain.backup"]);
    await vps.ok(["restore", "plain.backup"], { env: { CELL_HOME: elsewhere } });
    expect(filesIn(elsewhere, "node.toml")).toHaveLength(1);
    expect(filesIn(elsewhere, SEALED)).toEqual([]);
  });

  test("a backup with --keys brings the certificate to an empty disk, without an order", () =>
    expectCertificateToSurvive(async () => {
      await vps.ok(["backup", "--keys", "keys.backup"]);
      await stage.home.cutPower("vps");
      rmSync(vps.home, { recursive: true });
      stage.home.network.switchOn("vps");
      await vps.ok(["restore", "keys.backup"]);
      await vps.up();
    }));
});
