/** @network npm downloads the packages. */
import { expect, setDefaultTimeout, test } from "bun:test";
import { readFileSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { noteMissing } from "../../../lib/base/testing/mod.ts";
import { Machine } from "../../harness/mod.ts";
import { installedPackages } from "./installed_packages.ts";

/** A compiler reads megabytes of declarations, perhaps on a busy machine. */
setDefaultTimeout(300_000);

/** What a small machine with 512 MB has left for reading types. */
const READING_BYTES_MAX = 300e6;
const SMALL_READING_BYTES_MAX = 120e6;

/** By the name of a file in `values`, the type that its value has, and where that comes from. */
const TYPES = {
  customer: ["Stripe.Customer", `import type Stripe from "stripe";`],
  user: ["User", `import type { User } from "@supabase/supabase-js";`],
  refused: ["AuthResponse", `import type { AuthResponse } from "@supabase/supabase-js";`],
  places: ["FeatureCollection", `import type { FeatureCollection } from "geojson";`],
  json: ["JsonValue", `import type { JsonValue } from "@prisma/client/runtime/client";`],
  schema: ["JSONSchema7", `import type { JSONSchema7 } from "json-schema";`],
  repository: [`components["schemas"]["repository"]`, `import type { components } from "@octokit/openapi-types";`],
} as const;

/** The most memory that `cell describe` takes for a file, of which nothing is cached yet. */
async function readingBytes(machine: Machine, file: string): Promise<number> {
  const measured = [process.execPath, join(import.meta.dir, "peak_memory.ts"), machine.binary];
  const { exit, stdout, stderr } = await machine.cell(["describe", file], { command: measured });
  expect(exit, stderr).toBe(0);
  return Number(stdout);
}

const packages = await installedPackages();
if ("why" in packages) noteMissing(`packages from npm (${packages.why})`);

for (const [name, [type, source]] of Object.entries(TYPES)) {
  test.skipIf("why" in packages)(`a service takes and returns ${type} as its package declares it`, async () => {
    if ("why" in packages) return;
    await using machine = new Machine();
    symlinkSync(packages.modules, join(machine.folder, "node_modules"));
    const file = machine.write(
      "echo.ts",
      `${source}\nexport function echo(value: ${type}): ${type} { return value; }\n`,
    );

    expect(await readingBytes(machine, file)).toBeLessThan(READING_BYTES_MAX);

    await machine.start(["run", file]).serving();
    const value = readFileSync(join(import.meta.dir, "values", `${name}.json`), "utf8");
    const { exit, stdout, stderr } = await machine.cell(["call", "echo", "echo", value]);
    expect(exit, stderr).toBe(0);
    expect(JSON.parse(stdout)).toEqual(JSON.parse(value));
  });
}

test("a small service is read in little memory", async () => {
  await using machine = new Machine();
  const file = resolve(import.meta.dir, "../../../examples/hello.ts");
  expect(await readingBytes(machine, file)).toBeLessThan(SMALL_READING_BYTES_MAX);
});
