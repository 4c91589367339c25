import { afterAll, expect, test } from "bun:test";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { expansionFileOf } from "./macro_declaration_path.ts";
import { loadCachedService, loadService, readService } from "../load_service_schema.ts";
import type { ReadResult } from "../read_program.ts";
import { folderWith, removeFolders } from "../testing/fixture.ts";

afterAll(removeFolders);

const FILES = {
  "package.json": "{}",
  "service.ts": `import type { Order } from "./src/order.ts"; export const place = (order: Order) => {};`,
  "src/order.ts": `/** @expand audit.stamped */ export interface Order { item: string }`,
};
const DECLARATION = ".cell/types/src+order.expand.d.ts";
const OPTIONS = { name: "service", remoteDeclarations: () => undefined };

function adding(property: string): string {
  return `export {}; declare module "../../src/order.ts" { interface Order { ${property}: Date } }`;
}

function added({ schema }: ReadResult): string[] {
  return JSON.stringify(schema.types).match(/changed\w+/g) ?? [];
}

test("files of a project have declarations of different names, in one folder", () => {
  const folder = folderWith(FILES);
  const names = ["shop.ts", "shop.tsx", "src/shop.ts", "src+shop.ts", ".shop.ts"]
    .map((file) => relative(join(folder, ".cell/types"), expansionFileOf(join(folder, file))!));
  expect(names).toEqual(["shop", "shop.tsx", "src+shop", "src%2bshop", "%2eshop"].map((name) => `${name}.expand.d.ts`));
});

test("the cache notices when the declaration of an imported file appears, changes, moves and goes", async () => {
  const folder = folderWith(FILES);
  const file = join(folder, "service.ts");
  const options = { ...OPTIONS, cacheDirectory: join(folder, "cache") };
  const load = async () => added(await loadService(file, options));
  expect(await load()).toEqual([]);
  mkdirSync(join(folder, ".cell/types"), { recursive: true });
  writeFileSync(join(folder, DECLARATION), adding("changedAt"));
  expect(await load()).toEqual(["changedAt"]);
  expect(loadCachedService(file, options)?.files).toContain(join(folder, DECLARATION));
  writeFileSync(join(folder, DECLARATION), adding("changedOn"));
  expect(await load()).toEqual(["changedOn"]);
  mkdirSync(join(folder, "src/.cell/types"), { recursive: true });
  expect(loadCachedService(file, options)).toBeUndefined();
  rmSync(join(folder, "src/.cell"), { recursive: true });
  rmSync(join(folder, DECLARATION));
  expect(await load()).toEqual([]);
});

test("a caller's text stands for the declaration on the disk", async () => {
  const folder = folderWith({ ...FILES, [DECLARATION]: adding("changedAt") });
  const texts = new Map([[join(folder, DECLARATION), adding("changedOn")]]);
  expect(added(await readService(join(folder, "service.ts"), { ...OPTIONS, texts }))).toEqual(["changedOn"]);
});

test("a declaration of the user's may have the same ending", async () => {
  const folder = folderWith({
    "tsconfig.json": "{}",
    "rows.expand.d.ts": "interface Row { changedAt: string }",
    "service.ts": "export function put(row: Row) {}",
  });
  expect(JSON.stringify((await readService(join(folder, "service.ts"), OPTIONS)).schema)).toContain("changedAt");
});
