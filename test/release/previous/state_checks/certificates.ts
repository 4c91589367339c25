import { Glob } from "bun";
import { expect } from "bun:test";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:tls";
import type { PublicNodeStatus } from "../../../../lib/service/agent_api/mod.ts";
import { type ClusterNode, until } from "../../../harness/mod.ts";
import { OwnAuthority } from "../../../https/fixtures/own_authority.ts";
import { TrustingAuthority } from "../trusting_authority.ts";
import type { StoredThing } from "./check_interface.ts";
import { GATEWAY_SETTINGS } from "./gateway_tokens.ts";

const ORDERED = "ordered.example.com";
const OWN = "own.internal";
const ADDED = "added.example.com";

async function deploySite(node: ClusterNode, ...hosts: string[]): Promise<void> {
  node.write("secure/index.html", "secure");
  node.write("secure/cell.toml", `[cell.http]\nhosts = ${JSON.stringify(hosts)}\n`);
  await node.ok(["deploy", "./secure", "--observe", "0"]);
}

/** Waits until the public port has a certificate for `host` that `root` has signed. Resolves with its fingerprint. */
function untilServed(node: ClusterNode, host: string, root: string): Promise<string> {
  let failure: unknown;
  return until(async () => {
    const port = (await node.ask<PublicNodeStatus | null>("publicNode"))?.gateway.httpsPort;
    if (!port) return undefined;
    const socket = connect({ host: "127.0.0.1", port, servername: host, ca: root });
    try {
      await once(socket, "secureConnect");
      return socket.getPeerCertificate().fingerprint256;
    } catch (error) {
      failure = error;
      return undefined;
    } finally {
      socket.destroy();
    }
  }, () => `a certificate for ${host}: ${failure}`);
}

/** `keys/domain-HASH.sealed`: the ACME account, an ordered certificate and a user's own. */
export const certificates: StoredThing = {
  title: "the sealed certificates are served without a new order, and the same account orders the next one",
  async make(node, _released, cleanup) {
    const acme = cleanup.use(await TrustingAuthority.start());
    const own = await OwnAuthority.create();
    await node.ok([
      ...["deploy", "gateway", "--observe", "0", ...GATEWAY_SETTINGS.flatMap((setting) => ["--env", setting])],
      ...["--public", "--public-http", "127.0.0.1:0", "--public-https", "127.0.0.1:0"],
      ...["--acme-url", acme.url, "--acme-ca", node.write("acme_ca.pem", acme.serverRoot)],
    ]);
    await deploySite(node, ORDERED, OWN);
    const { cert, key } = await own.issue(OWN);
    await node.ok(["domains", "cert", OWN, node.write("chain.pem", cert), node.write("key.pem", key)]);
    const served = () => Promise.all([untilServed(node, ORDERED, acme.issuer.chain), untilServed(node, OWN, own.root)]);
    const before = await served();
    acme.orders.length = 0;

    return async () => {
      expect(await served()).toEqual(before);
      // The order for a further host shows that the agent has decided which certificates it lacks.
      await deploySite(node, ORDERED, OWN, ADDED);
      await untilServed(node, ADDED, acme.issuer.chain);
      expect(new Set(acme.orders)).toEqual(new Set([ADDED]));
      expect(acme.accounts.size).toBe(1);
      const files = [...new Glob("keys/domain-*.sealed").scanSync({ cwd: node.home, absolute: true })];
      expect(files).not.toBeEmpty();
      for (const file of files) expect(readFileSync(file, "latin1")).not.toContain("PRIVATE KEY");
    };
  },
};
