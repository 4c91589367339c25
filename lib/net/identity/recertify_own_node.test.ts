import { expect, test } from "bun:test";
import { MINUTE } from "../../base/mod.ts";
import { eachInFolder } from "../../base/testing/mod.ts";
import {
  adoptIdentity,
  canRecertify,
  initIdentity,
  loadIdentity,
  NODE_LIFETIME_MS,
  recertify,
  verifyNode,
} from "./mod.ts";

const YEAR = 365 * 24 * 60 * MINUTE;
let folder: string;
eachInFolder((path) => void (folder = path));

test("who holds the authority's key makes certificates that have ended anew, and stays who it was", async () => {
  const madeAtMs = 20_000;
  const made = await initIdentity(folder, "pi", madeAtMs);
  expect(canRecertify(made, madeAtMs)).toBe(false);
  // First the node's certificate ends, years later that of the authority.
  for (const nowMs of [madeAtMs + NODE_LIFETIME_MS, Date.now()]) {
    const before = loadIdentity(folder)!;
    expect(canRecertify(before, nowMs)).toBe(true);
    const { node, authority } = adoptIdentity(folder, await recertify(before, nowMs));
    expect([node.nodeId, node.clusterId, node.name]).toEqual([made.node.nodeId, made.node.clusterId, "pi"]);
    expect(canRecertify({ node, authority }, nowMs + MINUTE)).toBe(false);
    expect(authority!.certificatePem).toBe(node.authorityPem);
  }
  const { node } = loadIdentity(folder)!;
  expect(canRecertify({ node, authority: undefined }, Infinity)).toBe(false);
});

test("a clock that was years ahead for a while costs nobody the cluster", async () => {
  const nowMs = Date.now();
  const made = await initIdentity(folder, "pi", nowMs);
  const ahead = adoptIdentity(folder, await recertify(made, nowMs + 30 * YEAR));
  expect(canRecertify(ahead, nowMs)).toBe(true);
  const { node } = adoptIdentity(folder, await recertify(ahead, nowMs));
  expect([node.nodeId, node.clusterId]).toEqual([made.node.nodeId, made.node.clusterId]);
  expect(verifyNode(node.certificate.der, node.trust, nowMs, "pi").id).toBe(node.nodeId);
  // Before the cluster was made, no certificate of it is good.
  expect(canRecertify({ ...ahead, node }, 20_000)).toBe(false);
});
