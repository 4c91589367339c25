import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { eachInHome } from "../../base/testing/mod.ts";
import { keysDirectory, ownAuthorFile } from "../../host/home/mod.ts";
import {
  notedServices,
  notePendingMirrors,
  notePushedMirror,
  ownAuthor,
  sealOf,
  storeHistory,
} from "../authors/mod.ts";
import { signingKeyPem } from "../authors/own_signer.ts";
import { type PackageSource, sourceBytes, sourceTree } from "../build/mod.ts";
import { releasesOf, revokeKey } from "../core/mod.ts";
import { START_MS, TestAuthor, testKey } from "../core/testing/test_author.ts";
import { parseGitAddress, RemoteGitRepository } from "../git/mod.ts";
import { git } from "../git/testing/mod.ts";
import { packageRef } from "./git_mirror.ts";
import { defaultMirrors } from "./mirror_services.ts";

/** Until `fillMirror` creates this mirror, only the home tells what it has. */
let mirror: string;
eachInHome((folder) => mirror = `${folder}/open.git`);

const alice = TestAuthor.named("alice").release("weather", { cell: "0.2.0" }).release("ledger", { cell: "0.1.0" })
  .release("payroll", { cell: "0.2.0" });

/** Writes the author's file as Cell 0.2.0 does. */
async function homeWith(names: string[], isPending = false, fields: object = {}): Promise<void> {
  const services = names.map((service) => ({ mirror, service, isPending }));
  keysDirectory();
  writeFileSync(
    ownAuthorFile(),
    JSON.stringify({ authority: alice.authority, mirrors: [mirror], services, ...fields }),
  );
  await storeHistory(alice.history);
}

async function choice(service: string): Promise<{ mirrors: string[]; warnings: string[] }> {
  const warnings: string[] = [];
  const { mirrors } = await defaultMirrors(ownAuthor()!, service, (line) => warnings.push(line));
  return { mirrors: [...mirrors], warnings };
}

test("a new service goes to no mirror", async () => {
  await homeWith(["weather"]);
  expect(await choice("secret")).toEqual({ mirrors: [], warnings: [] });
});

test("a mirror keeps the services that 0.2.0 cannot have sent there unasked", async () => {
  await homeWith(["weather", "ledger", "payroll"]);
  expect(notedServices(ownAuthor()!, mirror)).toEqual(new Set(["weather", "ledger"]));
  expect(await choice("weather")).toEqual({ mirrors: [mirror], warnings: [] });
});

test.each([false, true])("a mirror that 0.2.0 may have chosen waits to be named (pending: %p)", async (isPending) => {
  await homeWith(["payroll"], isPending);
  await notePendingMirrors("payroll", []);
  await notePushedMirror(mirror, new Set(["weather"]));
  expect(await choice("payroll")).toEqual({ mirrors: [], warnings: [expect.stringContaining(`--mirror ${mirror}`)] });
  await notePendingMirrors("payroll", [mirror]);
  expect(await choice("payroll")).toEqual({ mirrors: [mirror], warnings: [] });
  await notePushedMirror(mirror, new Set(["payroll"]));
  expect(notedServices(ownAuthor()!, mirror)).toContain("payroll");
});

test("a mirror that cannot be asked does not stop a release for peers", async () => {
  await homeWith([]);
  expect(await choice("ledger")).toEqual({ mirrors: [], warnings: [expect.stringContaining(mirror)] });
});

test("an author's file of a later format is refused", async () => {
  await homeWith([], false, { format: 3 });
  expect(ownAuthor).toThrow("its format is 3");
});

const bob = TestAuthor.named("bob");

function sourceOf(service: string): PackageSource {
  return { service, start: ".", executables: [], opened: [], files: new Map([["index.ts", Buffer.from(service)]]) };
}

/** Signs a line for each word: "alive", or a release of that service. */
function signed(words: string, author = bob, cell = "0.2.0"): TestAuthor {
  for (const word of words.split(" ")) {
    author = word === "alive"
      ? author.alive()
      : author.release(word, { cell, source: sealOf(sourceBytes(sourceOf(word))) });
  }
  return author;
}

function revoked(author: TestAuthor, lastKept: number): TestAuthor {
  const { authority, authorityKey, releaseKey, history } = author;
  return author.with(revokeKey(history, {
    stolen: releaseKey.publicKey,
    lastKept,
    next: { kind: "keys", authority, keys: [testKey("next").publicKey], threshold: 1 },
    authorityKey,
    passingKey: testKey("passing"),
    nowMs: START_MS + 60_000,
  }));
}

/** Writes a home of Cell 0.2.0 with these services for each mirror. The mirror "open" is `mirror`. */
async function homeOf(
  author: TestAuthor,
  records: Record<string, readonly string[]>,
  key = author.releaseKey,
): Promise<void> {
  const pathOf = (name: string) => join(dirname(mirror), `${name}.git`);
  const services = Object.entries(records).flatMap(([name, all]) =>
    all.map((service) => ({ mirror: pathOf(name), service, isPending: false }))
  );
  writeFileSync(join(keysDirectory(), "registry-release.pem"), signingKeyPem(key), { mode: 0o600 });
  const mirrors = Object.keys(records).map(pathOf);
  writeFileSync(ownAuthorFile(), JSON.stringify({ authority: author.authority, mirrors, services }));
  await storeHistory(author.history);
}

async function fillMirror({ history }: TestAuthor, services: readonly string[]): Promise<void> {
  git(dirname(mirror), "init", "--quiet", "--bare", mirror);
  for (const service of services) {
    const ref = packageRef("source", releasesOf(history, service)[0]!.package);
    await new RemoteGitRepository(parseGitAddress(mirror)).snapshot(ref, sourceTree(sourceOf(service)), ref);
  }
}

test.each<[string, string, Record<string, string[]>]>([
  ["each service has its own repository", "a s", { other: ["a"], open: ["s"] }],
  ["the older service is only for peers", "a s", { open: ["s"] }],
  ["its own repository came a week later", "a alive s", { other: ["a"], open: ["s"] }],
  ["the mirrors had different services", "a b s", { other: ["a"], open: ["b", "s"] }],
])("a service of 0.2.0 keeps its mirror if %s", async (_, lines, records) => {
  await homeOf(signed(lines), records);
  expect(await choice("s")).toEqual({ mirrors: [mirror], warnings: [] });
  await notePendingMirrors("a", [mirror]);
  expect(notedServices(ownAuthor()!, mirror)).toContain("s");
});

test.each<[string, TestAuthor, Record<string, string[]>]>([
  ["it has an older service", signed("a s"), { open: ["a", "s"] }],
  ["it may have a service of 0.1.0", signed("s", signed("a", bob, "0.1.0")), { open: ["s"] }],
  ["alive may have added it", signed("a alive s"), { open: ["s"] }],
  ["a revocation has dropped the alive line", revoked(signed("a alive s"), 4), { open: ["s"] }],
  ["the other mirror came later", signed("a b s"), { open: ["a", "s"], other: ["b"] }],
  ["the other mirror got the service too", signed("a b s"), { other: ["a", "b", "s"], open: ["a", "s"] }],
  ["the push to an equal mirror may have failed", signed("a s"), { other: ["a"], open: ["a", "s"] }],
  ["that equal mirror may have got a service since", signed("a b s"), { other: ["a", "b"], open: ["a", "s"] }],
])("a mirror is reported as unconfirmed if %s", async (_, author, records) => {
  await homeOf(author, records);
  expect(await defaultMirrors(ownAuthor()!, "s", () => {})).toEqual({
    mirrors: [],
    unconfirmed: expect.arrayContaining([mirror]),
  });
});

test("this machine's mirrors prove nothing about a release that another machine signed", async () => {
  await homeOf(signed("a b s"), { other: ["a"], open: ["b", "s"] }, testKey("next"));
  expect((await choice("s")).mirrors).toEqual([]);
});

test.each<[string, TestAuthor, string[], boolean]>([
  ["uses a service's own repository", signed("a s"), ["s"], true],
  ["leaves out a mirror with an older service", signed("a s"), ["a", "s"], false],
  ["uses the mirror of a later version's service", signed("a s", bob, "0.3.0"), ["a", "s"], true],
])("a machine without records %s", async (_, author, services, isUsed) => {
  await homeOf(author, { open: [] }, testKey("next"));
  await fillMirror(author, services);
  expect((await choice("s")).mirrors).toEqual(isUsed ? [mirror] : []);
});

test("the source of a cancelled release does not confirm a mirror when it is signed again", async () => {
  const leaked = signed("a s");
  await fillMirror(leaked, ["a", "s"]);
  const cancelled = revoked(leaked, 2);
  const again = cancelled.releaseBody("s", { cell: "0.3.0", source: sealOf(sourceBytes(sourceOf("s"))) });
  await homeOf(cancelled.sign(again, [testKey("next")]), { open: [] }, testKey("next"));
  expect(await choice("s")).toEqual({ mirrors: [], warnings: [expect.stringContaining(`--mirror ${mirror}`)] });
});

test("the warning ends when the author has deleted a disclosed service from the mirror", async () => {
  await homeOf(signed("a s"), { open: ["a", "s"] });
  await fillMirror(signed("a s"), ["a"]);
  expect(await choice("s")).toEqual({ mirrors: [], warnings: [] });
});
