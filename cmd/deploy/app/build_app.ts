import { relative } from "node:path";
import { CellError, counted, mapConcurrent, serviceInStage } from "../../../lib/base/mod.ts";
import { recordAppTypes } from "../../../lib/project/app/mod.ts";
import { type BuiltPackage, programSettings } from "../../../lib/project/package/mod.ts";
import type { Schema } from "../../../lib/schema/mod.ts";
import type { AgentClient } from "../../../lib/service/agent_client/mod.ts";
import { findPinnedSchema, liveSchema } from "../../../lib/service/mod.ts";
import { dependenciesOfSource } from "../../registry/install_dependencies.ts";
import { stderrStyle } from "../../terminal/color.ts";
import { problemLines } from "../../terminal/problem_lines.ts";
import { ProgressLine } from "../../terminal/progress_line.ts";
import { say } from "../../terminal/stderr.ts";
import { warn } from "../../terminal/warn.ts";
import { buildRelease, prepareSource } from "../build_and_upload.ts";
import type { ReleaseOptions } from "../deploy_options.ts";
import { assertOneDatabase } from "../single_database.ts";
import { warnOfUses } from "../used_services.ts";
import type { AppScope } from "./app_scope.ts";
import { checkEntries, entriesOf } from "./app_types.ts";

/** The number of services packed concurrently. Each may start a child process that test-loads npm packages. */
const PACKS_AT_ONCE = 2;

/** Packs all services in the order of `scope`, and type-checks those whose package is not already running. */
export async function buildApp(agent: AgentClient, scope: AppScope, options: ReleaseOptions): Promise<BuiltPackage[]> {
  const { app, services } = scope;
  for (const { folder, name, stage } of services) {
    await prepareSource(pathOf(folder), name, { ...options, stage, isInApp: true });
  }
  using line = new ProgressLine();
  line.update(`${app}: reading the types of ${counted(services.length, "service")}`);
  const entries = entriesOf(services);
  const { schemas, failures } = await recordAppTypes(entries, outsideSchemas(scope));
  if (failures[0] !== undefined) throw failures[0];
  line.clear();
  const packages = await mapConcurrent(
    services,
    PACKS_AT_ONCE,
    ({ folder, name, stage }) => buildRelease({ source: pathOf(folder), name }, { stage, isInApp: true }),
  );
  for (const built of packages) assertOneDatabase(built, options);
  assertHostsDiffer(app, packages);
  await checkUses(agent, scope);

  // A package contains the schemas that it imports, so its hash also changes when the types of a service that it calls
  // change.
  const running = new Set((await agent.fleet()).services.map(({ releases }) => releases[0]?.package));
  const changed = services.filter((_, index) => !running.has(packages[index]!.sha256));
  if (changed.length > 0) line.update(`${app}: checking the types of ${counted(changed.length, "service")}`);
  const { problems } = await checkEntries(changed.flatMap(({ name }) => entries.get(name) ?? []), schemas);
  if (problems.length === 0) return packages;
  for (const problem of problems) problemLines(problem, stderrStyle()).forEach(say);
  const found = `the types of ${app} have ${counted(problems.length, "problem")}`;
  if (!options.force) {
    throw new CellError("INVALID_ARGUMENT", `${found}. Nothing was changed. --force deploys it anyway`);
  }
  warn([found]);
  return packages;
}

/** Installs the services from the registry that `buildApp` has chosen. */
export async function installDependencies({ services }: AppScope): Promise<void> {
  for (const { folder, name, config } of services) {
    if (config.dependencies !== undefined) await dependenciesOfSource(pathOf(folder), name, {});
  }
}

function pathOf(folder: string): string {
  return relative(process.cwd(), folder) || ".";
}

/**
 * Returns a function that looks up the schema of a service outside the application. For a registry dependency it uses
 * the schema saved at installation; otherwise it asks the running service.
 */
function outsideSchemas({ services }: AppScope): (name: string, importer: string) => Promise<Schema | undefined> {
  const dependencies = services.flatMap(({ config }) => Object.keys(config.dependencies ?? {}));
  const asked = new Map<string, Schema | undefined>();
  return async (name, importer) => {
    if (dependencies.includes(name)) return findPinnedSchema(importer, name);
    if (!asked.has(name)) asked.set(name, await liveSchema(name, "start"));
    return asked.get(name);
  };
}

/** Throws if two of the packages claim the same host and path. The agent only checks against deployed releases. */
function assertHostsDiffer(app: string, packages: readonly BuiltPackage[]): void {
  const owners = new Map<string, string>();
  for (const { service, config } of packages) {
    const { hosts = [], path = "/" } = programSettings(config).http ?? {};
    for (const site of new Set(hosts.map((host) => host + path))) {
      if (owners.has(site)) {
        throw new CellError(
          "ALREADY_EXISTS",
          `deploying ${app}: both ${owners.get(site)} and ${service} claim ${site}`,
        );
      }
      owners.set(site, service);
    }
  }
}

async function checkUses(agent: AgentClient, { app, services, stage }: AppScope): Promise<void> {
  const outside = new Set<string>();
  for (const { name, config } of services) {
    for (const used of programSettings(config).uses) {
      const sibling = services.find(({ service }) => service === serviceInStage(used, stage));
      if (sibling === undefined) outside.add(used);
      else if (!programSettings(sibling.config).isTcp) {
        throw new CellError("INVALID_ARGUMENT", `deploying ${app}: ${name} uses ${used}, which has no [cell.tcp]`);
      }
    }
  }
  const dependencies = services.flatMap(({ config }) => Object.keys(config.dependencies ?? {}));
  await warnOfUses(agent, [...outside.difference(new Set(dependencies))]);
}
