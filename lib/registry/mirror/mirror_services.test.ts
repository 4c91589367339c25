import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { eachInHome } from "../../base/testing/mod.ts";
import { keysDirectory, ownAuthorFile } from "../../host/home/mod.ts";
import { notedServices, notePendingMirrors, notePushedMirror, ownAuthor, storeHistory } from "../authors/mod.ts";
import { TestAuthor } from "../core/testing/test_author.ts";
import { defaultMirrors } from "./mirror_services.ts";

/** A mirror that cannot be read, so only the home tells what it has. */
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
  return { mirrors: await defaultMirrors(ownAuthor()!, service, (line) => warnings.push(line)), warnings };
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
