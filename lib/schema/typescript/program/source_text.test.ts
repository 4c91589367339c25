import { expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../../base/testing/mod.ts";
import { loadCachedService, loadService } from "../mod.ts";

let folder: string;
eachInFolder((path) => void (folder = path));

const SOURCE = 'import type { City } from "./city.ts";\nexport function home(): City { return "Köln"; }\n';
const CITY = 'export type City = "Köln" | "Ürzig";\n';

async function read(source: Uint8Array, city: Uint8Array): Promise<string> {
  const file = join(folder, "home.ts");
  writeFileSync(file, source);
  writeFileSync(join(folder, "city.ts"), city);
  const options = { name: "home", cacheDirectory: join(folder, "cache"), remoteDeclarations: () => undefined };
  const { schema } = await loadService(file, options).catch((error: Error) => ({ schema: error.message }));
  if (typeof schema === "string") return schema;
  expect(loadCachedService(file, options)?.schema).toEqual(schema);
  return JSON.stringify(schema.methods["home"]!.result) + JSON.stringify(schema.types);
}

test("sources are read as editors save them", async () => {
  for (const mark of ["", "\uFEFF"]) {
    expect(await read(Buffer.from(mark + SOURCE), Buffer.from(mark + CITY))).toContain("Ürzig");
  }
  const wide = (text: string) => Buffer.from(`\uFEFF${text}`, "utf16le");
  expect(await read(wide(SOURCE), wide(CITY))).toContain("Ürzig");
});

test("an encoding that the runtime would garble is refused, also in a file that is imported", async () => {
  const advice = "the byte 0xF6 is not UTF-8. Save the text as UTF-8";
  expect(await read(Buffer.from(SOURCE, "latin1"), Buffer.from(CITY))).toContain(`home.ts:2: ${advice}`);
  expect(await read(Buffer.from(SOURCE), Buffer.from(CITY, "latin1"))).toContain(`city.ts:1: ${advice}`);
  const swapped = Buffer.from(`\uFEFF${SOURCE}`, "utf16le").swap16();
  expect(await read(swapped, Buffer.from(CITY))).toContain("home.ts: it is in UTF-16 of a kind");
});

test("a package may hold what it likes", async () => {
  const dependency = join(folder, "node_modules/places");
  mkdirSync(dependency, { recursive: true });
  writeFileSync(join(dependency, "package.json"), '{"name":"places","types":"index.d.ts"}');
  writeFileSync(join(dependency, "index.d.ts"), Buffer.from("/** für */ export type City = string;\n", "latin1"));
  expect(await read(Buffer.from(SOURCE.replace("./city.ts", "places")), Buffer.from(CITY))).toContain("string");
});
