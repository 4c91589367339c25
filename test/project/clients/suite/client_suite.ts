/**
 * The tests that the client of every language has to pass. KEEP=folder copies what was built there; WAIT_MS is how long a case
 * waits for something that does not come.
 */
import { afterAll, beforeAll, describe, test } from "bun:test";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../../../lib/base/mod.ts";
import { lacksTools } from "../../../../lib/base/testing/mod.ts";
import { CONNECTION_CASES } from "./connection_cases.ts";
import type { Build, Driver } from "./driver_interface.ts";
import { FRAME_CASES } from "./frame_cases.ts";
import { runGuideExample } from "./guide_example.ts";
import { ProgramUnderTest } from "./program_under_test.ts";
import { SERVICE_CASES } from "./service_cases.ts";
import { readTypesSchema, Services } from "./real_services.ts";
import type { Case } from "./case_context.ts";
import { typesCases } from "./types_cases.ts";
import { VALUE_CASES } from "./value_cases.ts";
import { buildFolderFor } from "./build_folder.ts";

/** The time limit of a test that compiles, and that downloads its tools when it runs for the first time. */
const BUILD_MS_MAX = 15 * MINUTE;

const COMMON_CASES: readonly Case[] = [
  ...VALUE_CASES,
  ...typesCases(await readTypesSchema()),
  ...FRAME_CASES,
  ...CONNECTION_CASES,
  ...SERVICE_CASES,
];

/** Declares the tests of one language. */
export function testClient(driver: Driver): void {
  const { language, tools, ownCases } = driver;
  describe.skipIf(lacksTools(...tools))(language, () => {
    let services: Services;
    let build: Build;
    let programs: ProgramUnderTest[] = [];

    beforeAll(async () => {
      services = new Services();
      await services.start();
      build = await driver.build(buildFolderFor(language, services));
      programs = build.programs.map((program) => new ProgramUnderTest(program, services));
    }, BUILD_MS_MAX);

    afterAll(async () => {
      await using _ = services;
      for (const program of programs) await program.kill();
      const { KEEP } = process.env;
      if (KEEP) cpSync(join(services.machine.folder, language), join(KEEP, language), { recursive: true });
    });

    const own = ownCases.map((name): Case => [`own case: ${name}`, ({ program }) => program.do({ do: "own", name })]);
    for (const [name, run] of [...COMMON_CASES, ...own]) {
      test(name, async () => {
        for (const program of programs) await program.run(run);
      });
    }

    test("the program exits cleanly at the end of its input", async () => {
      for (const program of programs) await program.end();
    });

    test("formatters and linters accept the code", async () => {
      for (const [name, check] of Object.entries(build.checks)) {
        await check().catch((error: Error) => Promise.reject(new Error(`${name}: ${error.message}`, { cause: error })));
      }
    }, BUILD_MS_MAX);

    test("the guide's example runs", async () => {
      await runGuideExample(language, buildFolderFor(language, services), services.machine.home);
    }, BUILD_MS_MAX);
  });
}
