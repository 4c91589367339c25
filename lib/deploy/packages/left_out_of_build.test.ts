import { expect, test } from "bun:test";
import { dirname } from "node:path";
import { buildPackage } from "../../package/mod.ts";
import { readBuild } from "../../project/build/mod.ts";
import { TestHome } from "../../service/testing/mod.ts";
import { leftOutOfBuild } from "./left_out_of_build.ts";

test("a file that was named is the entry, although its folder has several", async () => {
  await using place = new TestHome();
  const [source] = ["api", "jobs"].map((name) => place.write(`x/${name}.ts`, "export function ping(): void {}"));
  const build = readBuild(dirname(place.write("x/cell.toml", '[cell]\nbuild = ["true"]')), { tell() {} })!;
  const built = await buildPackage(source!, {});
  expect(await leftOutOfBuild(build, built, { mode: "deploy", source: source! })).toEqual([]);
});
