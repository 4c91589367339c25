import { describe, expect, test } from "bun:test";
import { createAuthority } from "./identity/authority.ts";
import { LINEAGE_MAX } from "./root_key_rules/mod.ts";
import { type Authority, createTrust, type Credentials, type Trust } from "./identity/mod.ts";
import { admit, demote, instanceOn, promote } from "./identity/testing/mod.ts";
import type { Link } from "./mod.ts";
import { dialQuic, listenQuic } from "./quic/mod.ts";
import { dialTls, listenTls } from "./tls/mod.ts";

const host = "127.0.0.1";
const nowMs = Date.now();
const founder = await createAuthority(nowMs);
const { roots } = createTrust(founder.certificatePem);
const authorities = [founder];
while (authorities.length <= LINEAGE_MAX) authorities.push(await promote(roots, authorities.at(-1)!));
const [, first] = authorities as [Authority, Authority];
const deepest = authorities.at(-1)!;

async function instanceOf(authority: Authority): Promise<Credentials> {
  return await instanceOn(await admit(authority, "pi", nowMs), "hello", nowMs);
}

function trustOf(list: Uint8Array = new Uint8Array(0)): Trust {
  const trust = createTrust(founder.certificatePem);
  trust.roots.replace(list);
  return trust;
}

const TRANSPORTS = [["QUIC", listenQuic, dialQuic], ["TLS", listenTls, dialTls]] as const;

describe.each(TRANSPORTS)("%s", (_, listen, dial) => {
  async function serve(own: Credentials, trust: Trust) {
    const links: Link[] = [];
    const listener = await listen({ host, port: 0, credentials: () => own, trust, onLink: (link) => links.push(link) });
    return {
      /** The node that answers. */
      async meet(client: Credentials, trust: Trust): Promise<string> {
        const link = await dial({ host, port: listener.port, credentials: () => client, trust, expect: {} });
        links.push(link);
        return link.peer.node;
      },
      async [Symbol.asyncDispose]() {
        for (const link of links) link.destroy();
        await listener.close();
      },
    };
  }

  test("a listener takes nodes of roots that were promoted after it began, down to the deepest", async () => {
    const own = await instanceOf(founder);
    const trust = trustOf();
    await using server = await serve(own, trust);
    trust.roots.merge(roots.encode());
    for (const authority of [first, deepest]) {
      expect(await server.meet(await instanceOf(authority), trustOf())).toBe(own.identity.node);
    }
  });

  test("two nodes of the deepest root reach each other", async () => {
    const own = await instanceOf(deepest);
    await using server = await serve(own, trustOf(roots.encode()));
    expect(await server.meet(await instanceOf(deepest), trustOf(roots.encode()))).toBe(own.identity.node);
  });

  test("after a demotion both sides take the members that it keeps, and no other node of that root", async () => {
    const kept = await admit(first, "kept", nowMs);
    const member = await instanceOn(kept, "hello", nowMs);
    const uncited = await instanceOf(first);
    const trust = trustOf(roots.encode());
    const outdated = trustOf(roots.encode());
    await using server = await serve(await instanceOf(founder), trust);
    await using thief = await serve(uncited, outdated);
    demote(trust.roots, founder, first, [kept], nowMs);
    await server.meet(member, trust);
    await expect(server.meet(uncited, outdated)).rejects.toThrow("signed by an authority that was demoted");
    await expect(thief.meet(member, trust)).rejects.toThrow("signed by an authority that was demoted");
  });

  test("a root that a demoted authority has promoted afterwards is refused, although its chain is whole", async () => {
    const trust = trustOf(roots.encode());
    demote(trust.roots, founder, first, [], nowMs);
    const puppet = await promote(trustOf(roots.encode()).roots, first);
    await using server = await serve(await instanceOf(founder), trust);
    await expect(server.meet(await instanceOf(puppet), trustOf())).rejects.toThrow("not in this node's list of roots");
  });
});

test("over TLS both sides learn of each other's roots, and a machine with a fingerprint alone finds the founder", async () => {
  const other = await promote(trustOf().roots, founder);
  const own = await instanceOf(deepest);
  const client = await instanceOf(other);
  const serverTrust = trustOf();
  const clientTrust = trustOf();
  const onLink = () => {};
  const options = { host, credentials: () => own, trust: serverTrust, onLink, onAnonymous: onLink };
  const listener = await listenTls({ ...options, port: 0, admitsCluster: () => false });
  try {
    const at = { host, port: listener.port, expect: {} };
    (await dialTls({ ...at, credentials: () => client, trust: clientTrust })).destroy();
    expect([serverTrust.roots.list.isAuthority(other.id), clientTrust.roots.list.isAuthority(deepest.id)]).toEqual([
      true,
      true,
    ]);
    const link = await dialTls({ ...at, trust: { authorityFingerprint: founder.fingerprint } });
    link.destroy();
    expect(link.peer.node).toBe(own.identity.node);
  } finally {
    await listener.close();
  }
});

test("a node of a promoted authority is a foreign caller in another cluster under its founder's key", async () => {
  const foreign = await createAuthority(nowMs);
  const own = await instanceOf(foreign);
  const foreignCaller = await instanceOf(deepest);
  const arrived = Promise.withResolvers<Link>();
  const trust = createTrust(foreign.certificatePem);
  const options = { host, port: 0, credentials: () => own, trust, onLink: arrived.resolve };
  const listener = await listenTls({ ...options, admitsCluster: () => true });
  try {
    const credentials = () => ({ ...foreignCaller, chainPem: foreignCaller.chainPem + foreignCaller.authorityPem });
    const pin = { authorityFingerprint: foreign.fingerprint };
    const link = await dialTls({ host, port: listener.port, credentials, trust: pin, expect: {} });
    expect((await arrived.promise).peer).toMatchObject({
      cluster: founder.clusterId,
      node: foreignCaller.identity.node,
    });
    link.destroy();
  } finally {
    await listener.close();
  }
});
