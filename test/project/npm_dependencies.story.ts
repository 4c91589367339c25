/**
 * Services on packages from npm.
 *
 * @network npm downloads the packages.
 */
import { describe, expect, setDefaultTimeout, test } from "bun:test";
import { copyFileSync, cpSync, readFileSync, renameSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { skipsWithout } from "../../lib/base/testing/mod.ts";
import { NodeMachine } from "../agent/harness/mod.ts";
import { installedPackages } from "./packages/installed_packages.ts";
import { REAL_SERVICES, sourceOf } from "./npm_service_fixtures.ts";

// The types of TypeORM take many seconds to read.
setDefaultTimeout(600_000);

const installed = await installedPackages(import.meta.dir);

const OPTIONS = { target: "ES2022", strict: true, experimentalDecorators: true, emitDecoratorMetadata: true };

/** A machine with an agent, and a project with all the packages in the folder `project`. */
async function machineWithProject(): Promise<NodeMachine> {
  const machine = await NodeMachine.up();
  machine.write("project/tsconfig.json", JSON.stringify({ compilerOptions: OPTIONS }));
  copyFileSync(join(import.meta.dir, "package.json"), join(machine.folder, "project/package.json"));
  if ("modules" in installed) symlinkSync(installed.modules, join(machine.folder, "project/node_modules"));
  return machine;
}

describe.skipIf("why" in installed && skipsWithout(`packages from npm (${installed.why})`))(
  "a service on packages from npm",
  () => {
    test.each(Object.entries(REAL_SERVICES))("%s is run and deployed", async (name, service) => {
      await using machine = await machineWithProject();
      const file = machine.write(`project/${name}.ts`, sourceOf(service, 1));
      const running = machine.start(["run", file]);
      await running.serving();
      expect(await machine.call<string>(name, "check")).toBe(`1: ${service.expected}`);
      await running.kill();

      await machine.ok(["deploy", file]);
      // No instance can lean on the project any more.
      renameSync(join(machine.folder, "project"), join(machine.folder, "gone"));
      expect(await machine.call<string>(name, "check")).toBe(`1: ${service.expected}`);
    });

    test("the package of sharp names its platform, is the same when it is built again, and is swapped", async () => {
      await using machine = await machineWithProject();
      const sharp = REAL_SERVICES["sharp"]!;
      const file = machine.write("project/sharp.ts", sourceOf(sharp, 1));
      const first = await machine.json<{ package: string }>(["deploy", file, "--json"]);
      const manifest = JSON.parse(readFileSync(join(machine.home, "packages", first.package, "manifest.json"), "utf8"));
      expect(manifest.tree.native).toEqual({ sharp: expect.arrayContaining([expect.stringContaining(process.arch)]) });
      renameSync(join(machine.folder, "project"), join(machine.folder, "moved"));
      expect(await machine.json<object>(["deploy", "moved/sharp.ts", "--json"]))
        .toMatchObject({ package: first.package, action: "unchanged" });

      await machine.ok(["swap", "sharp", machine.write("moved/sharp.ts", sourceOf(sharp, 2)), "--observe", "0"]);
      renameSync(join(machine.folder, "moved"), join(machine.folder, "gone"));
      expect(await machine.call<string>("sharp", "check")).toBe(`2: ${sharp.expected}`);
    });

    test("better-sqlite3 without an addon is refused by name, and nothing is deployed", async () => {
      await using machine = await machineWithProject();
      const sqlite = "node_modules/better-sqlite3";
      cpSync(join(machine.folder, "project", sqlite), join(machine.folder, "project/bare", sqlite), {
        recursive: true,
        filter: (path) => !path.endsWith(".node"),
      });
      const source = `import Database from "better-sqlite3";
      export function open(): string { return String(new Database(":memory:").name); }`;
      const { exit, stderr } = await machine.cell(["deploy", machine.write("project/bare/notes.ts", source)]);
      expect([exit, stderr]).toEqual([1, expect.stringMatching(/packing better-sqlite3: .*version 13.*bun:sqlite/)]);
      expect((await machine.status()).services).toEqual([]);
    });

    test("a DateTime of luxon arrives with what its getters show", async () => {
      await using machine = await machineWithProject();
      const source = `import { DateTime } from "luxon";
      export function landing(): DateTime { return DateTime.utc(1969, 7, 20); }`;
      await machine.serve("project/moon.ts", source);
      expect(await machine.call<object>("moon", "landing")).toMatchObject({ year: 1969, month: 7, day: 20 });
    });
  },
);
