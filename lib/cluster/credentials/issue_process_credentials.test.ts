import { expect, spyOn, test } from "bun:test";
import { createCredentials, createKeyPair, createNodeRequest, NodeIdentity } from "../../net/identity/mod.ts";
import { CellError, MINUTE, Notifier } from "../../base/mod.ts";
import { createAuthority } from "../../net/identity/authority.ts";
import { type CredentialsIssuer, issueCredentials } from "./issue_process_credentials.ts";

const trusted = { identify: (service: string, instance: string) => ({ service, instance }) };

async function issuer(): Promise<CredentialsIssuer & { removed: string[] }> {
  const authority = await createAuthority(Date.now());
  const key = createKeyPair();
  const { certificatePem } = await authority.issueNode(createNodeRequest(key, "one"), Date.now());
  const removed: string[] = [];
  return {
    identity: new NodeIdentity(key, certificatePem, authority.certificatePem),
    removed,
    roots: () => new Uint8Array(0),
    revoked: () => [...removed],
    host: "127.0.0.1",
    portFirst: 0,
    portLast: 0,
    renewed: new Notifier(),
  };
}

test("a process gets a certificate for its own key that others accept", async () => {
  const key = createKeyPair();
  const request = { service: "hello", instance: "hello@2", publicKey: key.publicKey };
  const from = await issuer();
  const abort = new AbortController();
  const stream = issueCredentials(request, trusted, from, abort.signal);
  const { value } = await stream.next();
  const { chain, authority, expiresAt } = value!;
  const credentials = createCredentials(
    key,
    { chainPem: chain, notAfterMs: expiresAt.getTime() },
    authority,
    Date.now(),
  );
  expect(credentials.identity).toEqual({
    cluster: from.identity.clusterId,
    node: from.identity.nodeId,
    nodeName: "one",
    service: "hello",
    instance: "hello@2",
  });
  abort.abort();
  expect((await stream.next()).done).toBe(true);
});

test("a certificate is made anew after 30 minutes", async () => {
  const from = await issuer();
  const waits = spyOn(from.renewed, "after").mockResolvedValue(undefined as never);
  const request = { service: "hello", instance: "hello@2", publicKey: createKeyPair().publicKey };
  const stream = issueCredentials(request, trusted, from, new AbortController().signal);
  const first = await stream.next();
  const second = await stream.next();
  expect(second.value!.chain).not.toBe(first.value!.chain);
  // A certificate's time is in whole seconds.
  expect(waits.mock.calls[0]![2]).toBeWithin(30 * MINUTE - 1000, 30 * MINUTE + 1);
});

test("it hears at once that a node was removed", async () => {
  const from = await issuer();
  const abort = new AbortController();
  const request = { service: "cell", instance: "77", publicKey: createKeyPair().publicKey };
  const stream = issueCredentials(request, trusted, from, abort.signal);
  expect((await stream.next()).value!.revoked).toEqual([]);
  const next = stream.next();
  from.removed.push("b".repeat(32));
  from.renewed.notify();
  expect((await next).value!.revoked).toEqual(["b".repeat(32)]);
  abort.abort();
  await stream.return();
});

test("a process that has given up being an instance gets no further certificate", async () => {
  const from = await issuer();
  const state = { isHeld: true };
  const process = {
    identify: (service: string, instance: string) => {
      if (!state.isHeld) throw new CellError("PERMISSION_DENIED", "it does not serve hello@2");
      return { service, instance };
    },
  };
  const request = { service: "hello", instance: "hello@2", publicKey: createKeyPair().publicKey };
  const stream = issueCredentials(request, process, from, new AbortController().signal);
  expect((await stream.next()).done).toBe(false);
  state.isHeld = false;
  const next = stream.next();
  from.renewed.notify();
  await expect(next).rejects.toThrow("does not serve hello@2");
});
