/**
 * Runs the suite: `make clients [LANGUAGES="go c"] [ONLY=word]`. A language is built while the one before it runs its
 * cases. KEEP=folder copies what was built there; WAIT_MS is how long a case waits for something that does not come.
 */
import { cpSync } from "node:fs";
import { join } from "node:path";
import { languageNamed, LANGUAGES } from "../../../../lib/project/codegen/mod.ts";
import { CONNECTION_CASES } from "./connection_cases.ts";
import type { Build, Driver, Program } from "./driver.ts";
import { FRAME_CASES } from "./frame_cases.ts";
import { runGuideExample } from "./guide_example.ts";
import { NeverCame } from "./patiently.ts";
import { SERVICE_CASES } from "./service_cases.ts";
import { Services } from "./services.ts";
import { type Case, Stage } from "./stage.ts";
import { SuiteProgram } from "./suite_program.ts";
import { typesCases } from "./types_cases.ts";
import { VALUE_CASES } from "./value_cases.ts";
import { workshopFor } from "./workshop.ts";

/** A program that hangs or fails so often is given up, and its other cases count as failed. */
const [HANGS_MAX, FAILURES_MAX] = [3, 30];
const REPORT_LENGTH_MAX = 6000;
/** The cases that each language has in its own way. */
const [OWN, EXIT, CHECKS, GUIDE] = ["own cases", "a clean exit", "formatters and linters", "the guide's example"];
const OWN_WAYS = [OWN, EXIT, CHECKS, GUIDE].length;

const { ONLY = "", KEEP, CI } = process.env;

/** The names of a language's failed cases. */
class Failures extends Set<string> {
  constructor(private readonly language: string) {
    super();
  }

  report(name: string, detail: string, error: unknown): void {
    this.add(name);
    const message = error instanceof Error ? error.message : String(error);
    console.log(
      `FAIL ${this.language}${detail}: ${name}\n${message.slice(0, REPORT_LENGTH_MAX).replace(/^/gm, "    ")}`,
    );
  }
}

async function runProgram(way: Program, cases: readonly Case[], services: Services, failures: Failures): Promise<void> {
  const label = way.label === undefined ? "" : ` (${way.label})`;
  let program = new SuiteProgram(way, services.machine.home);
  let hangs = 0;
  for (const [name, run] of cases) {
    if (hangs === HANGS_MAX || failures.size >= FAILURES_MAX) {
      failures.add(name);
      continue;
    }
    const stage = new Stage(program, services);
    try {
      await run(stage);
      await stage.reset();
    } catch (error) {
      if (error instanceof NeverCame) hangs++;
      // The program may still owe an answer.
      const stderr = await program.kill();
      const { message } = error as Error;
      failures.report(name, label, message.includes(stderr) ? message : `${message}\n${stderr}`);
      program = new SuiteProgram(way, services.machine.home);
    } finally {
      await stage[Symbol.asyncDispose]();
    }
  }
  await program.end().catch((error) => failures.report(EXIT, label, error)).finally(() => program.kill());
}

/** Runs a language's checks and cases. Resolves with the number of those that failed. */
async function runLanguage(driver: Driver, built: Promise<Build>, common: Case[], services: Services): Promise<number> {
  const failures = new Failures(driver.language);
  const build = await built.catch((error) => failures.report("the build", "", error));
  if (build === undefined) return common.length + OWN_WAYS;
  const own = driver.ownCases.filter((name) => `${OWN}: ${name}`.includes(ONLY))
    .map((name): Case => [OWN, ({ program }) =>
      program.do({ do: "own", name }).catch((error) => {
        throw Object.assign(error, { message: `${name}: ${error.message}` });
      })]
    );
  for (const way of build.programs) await runProgram(way, [...common, ...own], services, failures);
  for (const [name, check] of Object.entries(build.checks)) {
    if (`${CHECKS}: ${name}`.includes(ONLY)) {
      await check().catch((error) => failures.report(CHECKS, ` (${name})`, error));
    }
  }
  if (GUIDE.includes(ONLY)) {
    await runGuideExample(driver.language, workshopFor(driver.language, services), services.machine.home)
      .catch((error) => failures.report(GUIDE, "", error));
  }
  return failures.size;
}

async function driverOf(name: string): Promise<Driver> {
  const language = languageNamed(name);
  if (language === undefined) throw new Error(`no language is called ${name}`);
  return (await import(`../${language.name}/driver.ts`) as { driver: Driver }).driver;
}

async function main(names: readonly string[]): Promise<number> {
  const drivers: Driver[] = [];
  let failed = 0;
  for (const driver of await Promise.all(names.map(driverOf))) {
    const missing = driver.tools.filter((tool) => Bun.which(tool) === null);
    if (missing.length === 0) drivers.push(driver);
    else console.log(`${CI === "true" ? "FAIL" : "skipped"} ${driver.language}: ${missing.join(", ")} not found`);
    if (missing.length > 0 && CI === "true") failed++;
  }
  await using services = new Services();
  // The agent is nobody's child, so it would outlive a Ctrl-C.
  for (const signal of ["SIGINT", "SIGTERM"]) {
    process.once(signal, () => services[Symbol.asyncDispose]().finally(() => process.exit(1)));
  }
  await services.start();
  const common = [
    ...VALUE_CASES,
    ...typesCases(services.schemas.types),
    ...FRAME_CASES,
    ...CONNECTION_CASES,
    ...SERVICE_CASES,
  ]
    .filter(([name]) => name.includes(ONLY));
  const count = common.length + OWN_WAYS;
  let before: Promise<unknown> = Promise.resolve();
  const builds = drivers.map((driver) => {
    const built = before.then(() => driver.build(workshopFor(driver.language, services)));
    before = built.catch(() => {});
    return built;
  });
  let passed = 0;
  for (const [index, driver] of drivers.entries()) {
    const startedAtMs = performance.now();
    const failures = await runLanguage(driver, builds[index]!, common, services);
    [passed, failed] = [passed + count - failures, failed + failures];
    console.log(
      `${failures === 0 ? "ok  " : "FAIL"} ${driver.language}, ${
        ((performance.now() - startedAtMs) / 1000).toFixed(0)
      } s`,
    );
    if (KEEP) cpSync(join(services.machine.folder, driver.language), join(KEEP, driver.language), { recursive: true });
  }
  console.log(`${passed} passed, ${failed} failed`);
  console.log(`${drivers.map(({ language }) => language).join(", ")}: ${count} cases each, ${failed} failed`);
  return failed === 0 && passed > 0 ? 0 : 1;
}

process.exit(await main(process.argv.length > 2 ? process.argv.slice(2) : LANGUAGES.map(({ name }) => name)));
