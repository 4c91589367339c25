import { answerWithin, holdsWithin, Notifier, orElse, SECOND, toCellError } from "../../lib/base/mod.ts";
import { buildHere, buildVariables, readBuild } from "../../lib/project/build/mod.ts";
import {
  type BuiltPackage,
  type FoundImage,
  packageManifest,
  programSettings,
  type ServiceIdentity,
  serviceSource,
} from "../../lib/package/mod.ts";
import type { Schema } from "../../lib/schema/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { scanImports } from "../../lib/service/loader/mod.ts";
import { withoutProxyMethods } from "../../lib/service/proxy_protocol/mod.ts";
import { stderrStyle } from "../terminal/color.ts";
import { BuildOutputs } from "./build_outputs.ts";
import { buildForDev } from "./dev_build.ts";
import { devUrls } from "./dev_config.ts";
import type { DevApp } from "./dev_project.ts";
import { DevImage } from "./dev_image.ts";
import type { DevLog } from "./dev_log.ts";
import { type DevVariables, devVariables } from "./dev_variables.ts";
import { MigrationId } from "./migration_id.ts";
import { ServiceInputs } from "./service_inputs.ts";
import { generateSecret } from "./dev_secrets.ts";
import { misfitLine } from "../../lib/deploy/consequences/mod.ts";
import { deployedImports } from "../../lib/deploy/packages/mod.ts";
import { handlerIncompatibilities } from "../../lib/service/mod.ts";
import { type Problem, SchemaErrors } from "../../lib/schema/typescript/mod.ts";

/** The maximum wait for another service's build or start. It is shorter after a save, when the developer is waiting. */
const WAIT_MS_MAX = { first: 30 * SECOND, later: 2 * SECOND };

/** The state of a `cell dev` session that its services share. */
export interface DevContext {
  readonly root: string;
  readonly agent: AgentClient;
  readonly log: DevLog;
  readonly inspected: string | undefined;
  readonly services: ReadonlyMap<string, DevService>;
  app(): DevApp;
  /** Resolves to the gateway's port once the node is ready for deploys. */
  ready(): Promise<number>;
  /** Called when a service finishes a step, after which it or its callers may be out of date. */
  onProgress(): void;
}

/** Keeps the release of one service up to date with its files. */
export class DevService {
  readonly inputs: ServiceInputs;
  phase: "building" | "deploying" | "starting" | "up" | "failed" | "removed" = "failed";
  #built: BuiltPackage | undefined;
  readonly #outputs = new BuildOutputs();
  readonly #migration = new MigrationId();
  readonly #image: DevImage;
  readonly #phases = new Notifier();
  #awaited: DevService | undefined;
  /** The other services that this service has imported during the session. */
  readonly #imports = new Set<string>();
  /**
   * The environment variables and the schemas of called services that the last build used. A change in them triggers a
   * new release.
   */
  #used: { variables?: DevVariables | undefined; callees?: Map<string, Schema>; network?: DevApp["network"] } = {};
  #variableWarnings: readonly string[] = [];
  /** The mismatches among the events of all services that the session has printed. */
  #eventProblems: readonly Problem[] = [];
  /** The service of `after` that was not up at the last attempt. */
  #lateJob: string | undefined;
  #attempts = 0;
  #isStale = false;
  #isHostTaken = false;

  constructor(public identity: ServiceIdentity, private readonly context: DevContext) {
    this.inputs = new ServiceInputs(context.root);
    this.#image = new DevImage(context.agent, (line) => context.log.say(identity.name, line));
  }

  /**
   * Makes new releases if an input has changed, and replaces those that are still starting. A `group` has the services
   * of one built folder. They move together, so that none packs the folder during a build, or takes a build's output
   * for an edit.
   */
  static refresh(group: readonly DevService[]): void {
    if (group.some(({ phase }) => phase === "building" || phase === "deploying")) return;
    if (group.filter((service) => service.#takeChanges()).length === 0) return;
    const building = DevService.#runBuilds(group);
    for (const service of group) void service.#release(++service.#attempts, building);
  }

  /** Runs each distinct `[cell] build` of a group once. */
  static async #runBuilds(group: readonly DevService[]): Promise<void> {
    const builders = group.filter(({ identity }) => identity.config.build !== undefined);
    if (builders.length === 0) return;
    try {
      for (const same of Map.groupBy(builders, ({ identity }) => JSON.stringify(identity.config.build)).values()) {
        await same[0]!.#runBuild(Object.assign({}, ...same.map(({ identity }) => identity.config.env)));
      }
    } finally {
      for (const one of group) one.#isStale = one.#outputs.needsRepeat(one.inputs.changes(one.identity));
    }
  }

  /** Records the present inputs, and returns whether they need a new release. */
  #takeChanges(): boolean {
    const changed = this.inputs.changes(this.identity);
    if (this.#attempts > 0) this.#outputs.onEdited(changed);
    this.#migration.onChanged(changed);
    const { network } = this.context.app();
    const now = { variables: orElse(() => this.#variables(), undefined), callees: this.#callees(), network };
    if (changed.length === 0 && !this.#isStale && Bun.deepEquals(now, this.#used)) return false;
    this.#used = now;
    this.#isStale = false;
    return true;
  }

  /**
   * Makes the next `refresh` retry if this service may have failed because of `other`, which has just started or been
   * removed.
   */
  retryAfter(other: string): void {
    const isNeeded = this.#needed(this.identity.config).includes(other);
    this.#isStale ||= this.phase === "failed" && (isNeeded || this.#isHostTaken);
  }

  /** Abandons the release that is under way. */
  abandon(): void {
    this.#attempts++;
    this.phase = "removed";
    this.#phases.notify();
  }

  async #release(attempt: number, building: Promise<void>): Promise<void> {
    const { agent, log, services } = this.context;
    const { name } = this.identity;
    const startedAtMs = performance.now();
    const wasUp = this.phase === "up";
    const enter = (phase: DevService["phase"]): boolean => {
      if (attempt !== this.#attempts) return false;
      this.phase = phase;
      this.#phases.notify();
      if (phase !== "building") this.context.onProgress();
      return true;
    };
    try {
      enter("building");
      await building;
      const built = await this.#build();
      const env = await this.#completeVariables();
      if (!enter("deploying")) return;
      await this.#waitForDependencies(built);
      const port = await this.context.ready();
      if (attempt !== this.#attempts) return;
      this.#lateJob = programSettings(this.identity.config).image?.after?.find((job) =>
        (services.get(job)?.phase ?? "up") !== "up"
      );
      if (this.#lateJob !== undefined) {
        enter("failed");
        return log.say(name, `waiting for ${this.#lateJob}`);
      }
      await this.#acceptUnfitRuns(built);
      if (attempt !== this.#attempts) return;
      const { action } = await agent.deploy({
        service: name,
        package: built.sha256,
        mode: "deploy",
        env: { ...env, ...this.#migration.variables },
        force: true,
        observeMs: 0,
      });
      enter("starting");
      await Array.fromAsync(agent.follow(name));
      if (!enter("up")) return;
      for (const other of services.values()) if (other.#lateJob === name) other.retryAfter(name);
      if (action === "unchanged" && wasUp) return;
      const state = `${stderrStyle().green("ready")} in ${Math.round(performance.now() - startedAtMs)} ms`;
      log.say(name, [state, ...devUrls(name, built.config, port)].join("  "));
      for (const other of services.values()) other.retryAfter(name);
    } catch (error) {
      const hasStarted = this.phase === "starting";
      if (!enter("failed")) return;
      this.#isHostTaken = toCellError(error).code === "ALREADY_EXISTS";
      // Print only the first line of the agent's message, since the rest repeats the log.
      log.error(name, hasStarted ? toCellError(error).message.split("\n")[0] : error);
      log.say(name, "waiting for a change");
    }
  }

  /** A save is never refused: the unfinished runs go on without the steps that it has renamed or removed. */
  async #acceptUnfitRuns({ service, sha256 }: BuiltPackage): Promise<void> {
    const { agent, log } = this.context;
    const workflows = packageManifest(sha256).keyed?.workflows;
    if (workflows === undefined) return;
    // No release may run yet, or the last save may have broken it.
    const accepting = agent.acceptRunMisfits(service, JSON.stringify(workflows)).catch(() => []);
    for (const misfit of await answerWithin(accepting, WAIT_MS_MAX.later) ?? []) {
      const advice = "cell deploy would refuse this";
      log.say(service, `${stderrStyle().yellow("warning:")} ${misfitLine(service, misfit)}; ${advice}`);
    }
  }

  /** Runs `[cell] build`. `env` has the variables of all services that share it. */
  async #runBuild(env: Readonly<Record<string, string>>): Promise<void> {
    const { name, folder } = this.identity;
    const tell = (line: string): void => this.context.log.say(name, line);
    const output = { tell, onOutput: tell };
    const build = readBuild(folder, output);
    await buildHere(build && { ...build, variables: buildVariables(env) }, output, (image) => this.#obtainImage(image));
  }

  async #build(): Promise<BuiltPackage> {
    const { log, inspected, services } = this.context;
    const { name, folder } = this.identity;
    const tell = (line: string): void => log.say(name, line);
    const source = serviceSource(folder, name);
    if (source.kind === "typescript") this.#addImports(scanImports(source.file).services);
    for (const callee of this.#imports) {
      // Wait until the callee's schema is available. A service of the project must finish building, and the store must
      // be running.
      await (services.has(callee) ? this.#waitWhile(services.get(callee), ["building"]) : this.context.ready());
    }
    const { built, reading } = await buildForDev(
      source,
      this.#used.callees = this.#callees(),
      name === inspected,
      {
        findImage: (reference) => this.#obtainImage(reference),
        network: this.#used.network,
        deployedImportsOf: (service) => deployedImports(this.context.agent, service),
      },
    );
    for (const line of built.warnings.filter((line) => !this.#built?.warnings.includes(line))) {
      tell(`${stderrStyle().yellow("warning:")} ${line}`);
    }
    this.inputs.compiled = reading?.files ?? [];
    this.#addImports(Object.keys(reading?.remoteImports ?? {}));
    this.#migration.onBuilt(source, built.sha256);
    this.#built = built;
    this.#reportEventProblems();
    return built;
  }

  /** The release starts all the same, because a field is renamed in one service after the other. */
  #reportEventProblems(): void {
    const declared = [...this.context.services.values()].flatMap((one) => {
      const { service, events, eventPlaces } = one.#built ?? {};
      return service && events && eventPlaces ? [{ service, events, eventPlaces }] : [];
    });
    const isNew = (problem: Problem): boolean => !this.#eventProblems.some((old) => Bun.deepEquals(old, problem));
    const problems = handlerIncompatibilities(declared);
    const added = problems.filter(isNew);
    for (const one of this.context.services.values()) one.#eventProblems = problems;
    if (added.length > 0) this.context.log.error(this.identity.name, new SchemaErrors(added));
  }

  async #obtainImage(reference: string): Promise<FoundImage> {
    await this.context.ready();
    return await this.#image.obtain(reference, this.identity, this.#variables().values);
  }

  #needed(config: BuiltPackage["config"]): string[] {
    const { uses, image } = programSettings(config);
    return [...this.#imports, ...uses, ...image?.after ?? []];
  }

  /** Waits for the services that this one calls or uses, and for the handlers of its events. */
  async #waitForDependencies({ config, events }: BuiltPackage): Promise<void> {
    const { services } = this.context;
    for (const name of this.#needed(config)) {
      await this.#waitWhile(services.get(name), ["building", "deploying", "starting"]);
    }
    if (this.#attempts > 1 || Object.keys(events?.publishes ?? {}).length === 0) return;
    for (const other of services.values()) {
      if (programSettings(other.identity.config).http?.static === undefined) await this.#waitWhile(other, ["building"]);
      if (other.#built?.events !== undefined) await this.#waitWhile(other, ["deploying", "starting"]);
    }
  }

  /** Waits while `other` is in one of `phases`, up to `WAIT_MS_MAX`. Returns at once if the wait would form a cycle. */
  async #waitWhile(other: DevService | undefined, phases: readonly DevService["phase"][]): Promise<void> {
    for (let link = other; link !== undefined; link = link.#awaited) if (link === this) return;
    this.#awaited = other;
    const timeoutMs = this.#attempts === 1 ? WAIT_MS_MAX.first : WAIT_MS_MAX.later;
    if (other !== undefined) {
      await holdsWithin(timeoutMs, () => !phases.includes(other.phase), { changed: other.#phases });
    }
    this.#awaited = undefined;
  }

  #addImports(names: Iterable<string>): void {
    for (const name of names) if (name !== this.identity.name) this.#imports.add(name);
  }

  #callees(): Map<string, Schema> {
    const callees = [...this.#imports].flatMap((name) => this.context.services.get(name) ?? []);
    const packages = callees.flatMap((callee) => callee.#built ?? []);
    return new Map(packages.map(({ service, schema }) => [service, withoutProxyMethods(schema)]));
  }

  /** Returns the variables for a release, after generating the secrets that they lack. */
  async #completeVariables(): Promise<Record<string, string>> {
    const { agent, log, services } = this.context;
    const identities = [...services.values()].map(({ identity }) => identity);
    for (const name of this.#variables().ungenerated) await generateSecret(agent, name, identities);
    const { values, warnings } = this.#used.variables = this.#variables();
    for (const line of warnings.filter((line) => !this.#variableWarnings.includes(line))) {
      log.say(this.identity.name, `${stderrStyle().yellow("warning:")} ${line}`);
    }
    this.#variableWarnings = warnings;
    return values;
  }

  #variables(): DevVariables {
    const secrets = [...this.context.services.values()].flatMap(({ identity }) => identity.config.secrets ?? []);
    return devVariables(this.context.root, this.identity, secrets, this.context.app().generatedSecrets ?? []);
  }
}
