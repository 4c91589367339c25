import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../base/mod.ts";
import { eachAtTime, eachInFolder } from "../../base/testing/mod.ts";
import { parseToken } from "../../net/identity/mod.ts";
import { ClusterFile } from "../persistence/cluster_file.ts";
import { SPENT_MAX, Tokens, TOKENS_MAX } from "./tokens.ts";

const TARGET = { fingerprint: new Uint8Array(32).fill(7), addresses: ["192.0.2.1:9043"] };

let folder: string;

eachInFolder((path) => void (folder = path));
const clock = eachAtTime(1_000_000);

const path = () => join(folder, "cluster.json");
const tokens = () => new Tokens(new ClusterFile(path()), (secret) => secret.map((byte) => byte ^ 1));
const secretOf = (text: string) => parseToken(text).secret;

test("a token lets as many in as it was made for, across a restart", () => {
  const { token } = tokens().create({ uses: 2 }, TARGET);
  tokens().redeem(secretOf(token));
  tokens().redeem(secretOf(token));
  expect(() => tokens().redeem(secretOf(token))).toThrow("admitted as many machines");
  expect(tokens().open()).toEqual([]);
});

test("a token is good for an hour and one machine unless something else is said", () => {
  const { token, expiresAt, uses } = tokens().create({}, TARGET);
  expect([expiresAt.getTime() - clock.nowMs, uses]).toEqual([60 * MINUTE, 1]);
  clock.nowMs += 60 * MINUTE;
  expect(() => tokens().redeem(secretOf(token))).toThrow("expired");
});

test("a token that was revoked lets nobody in", () => {
  const mine = tokens();
  const { token, id } = mine.create({}, TARGET);
  mine.revoke(id);
  expect(() => mine.redeem(secretOf(token))).toThrow("does not know it");
  expect(() => mine.revoke(id)).toThrow("there is none");
});

test("asking whether a token is right takes no use of it", () => {
  const mine = tokens();
  const { token } = mine.create({}, TARGET);
  for (let count = 0; count < 3; count++) mine.assertRight(secretOf(token));
  mine.redeem(secretOf(token));
  expect(() => mine.assertRight(secretOf(token))).toThrow("admitted as many machines");
});

test("a right token admits after any number of wrong ones", () => {
  const mine = tokens();
  const { token } = mine.create({}, TARGET);
  for (let count = 0; count < 10_000; count++) {
    expect(() => mine.redeem(new Uint8Array(16))).toThrow("does not know it");
  }
  mine.redeem(secretOf(token));
});

test("the file has nothing that lets somebody in", () => {
  const { token } = tokens().create({}, TARGET);
  const text = readFileSync(path(), "utf8");
  const secret = Buffer.from(secretOf(token));
  for (const encoding of ["hex", "base64", "base64url"] as const) expect(text).not.toContain(secret.toString(encoding));
});

test("there are no more tokens than the bound", () => {
  const mine = tokens();
  for (let count = 0; count < TOKENS_MAX; count++) mine.create({}, TARGET);
  expect(() => mine.create({}, TARGET)).toThrow(`${TOKENS_MAX} can be used already`);
  clock.nowMs += 60 * MINUTE;
  expect(mine.create({}, TARGET).addresses).toEqual(TARGET.addresses);
});

test("what became of a token is said after others were made and revoked, of the newest that are spent", () => {
  const mine = tokens();
  const { token: used } = mine.create({}, TARGET);
  mine.redeem(secretOf(used));
  const { token: late } = mine.create({ ttlMs: 1000 }, TARGET);
  clock.nowMs += 1000;
  mine.revoke(mine.create({}, TARGET).id);
  mine.create({}, TARGET);
  expect(() => tokens().redeem(secretOf(used))).toThrow("admitted as many machines");
  expect(() => tokens().redeem(secretOf(late))).toThrow("expired");
  for (let count = 0; count < SPENT_MAX; count++) mine.redeem(secretOf(mine.create({}, TARGET).token));
  mine.create({}, TARGET);
  expect(() => mine.redeem(secretOf(late))).toThrow("does not know it");
});

test("who looks for the cluster on the LAN is understood by every token that can be used", () => {
  const mine = tokens();
  const { token, id } = mine.create({}, TARGET);
  mine.create({ ttlMs: 1000 }, TARGET);
  clock.nowMs += 1000;
  expect(mine.seekKeys().map((one) => one.id)).toEqual([id]);
  expect(Buffer.from(mine.seekKeys()[0]!.key)).toEqual(Buffer.from(secretOf(token).map((byte) => byte ^ 1)));
});
