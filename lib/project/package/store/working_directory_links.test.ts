import { expect, spyOn, test } from "bun:test";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { dataDirectory } from "../../../host/home/mod.ts";
import { TestHome } from "../../../service/testing/mod.ts";
import { buildPackage, linkFiles, openPackage } from "../mod.ts";

test("what a service writes beside a shown file stays when a release shows none", async () => {
  await using place = new TestHome();
  const file = place.write("p/shop.ts", "export const f = () => 1;");
  for (const name of ["data/seed.json", "views/mail/a.html"]) place.write(`p/${name}`, name);
  const show = async (files: string[]): Promise<void> => {
    place.write("p/cell.toml", `[cell]\nfiles = ${JSON.stringify(files)}\n`);
    const opened = await openPackage((await buildPackage(file)).sha256);
    // The timer would outlive the home of this test.
    using _ = spyOn(globalThis, "setInterval").mockReturnValue({ unref() {} } as never);
    linkFiles(opened, 1, () => expect.unreachable());
  };
  const folder = dataDirectory("shop");
  await show(["data/seed.json", "views"]);
  expect(readFileSync(join(folder, "views/mail/a.html"), "utf8")).toBe("views/mail/a.html");
  writeFileSync(join(folder, "data/orders.db"), "");
  await show([]);
  expect(readdirSync(folder, { recursive: true }).sort()).toEqual(["data", "data/orders.db"]);
});
