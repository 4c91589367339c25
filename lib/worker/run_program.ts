import { join, normalize } from "node:path";
import type { Interceptor } from "../data/intercept/mod.ts";
import { assetFolder, type Claim, dataDirectory, SANDBOX_VARIABLE } from "../host/home/mod.ts";
import {
  openingTimeMs,
  type Package,
  programSettings,
  releaseSettings,
  seesOwnFiles,
  serviceFiles,
} from "../package/mod.ts";
import type { SiteAdvice } from "../rpc/routing/mod.ts";
import { DEV_VARIABLE, KEPT_RELEASE_VARIABLE } from "../service/agent_api/mod.ts";
import { handlersOf, importFile, type ServeOptions } from "../service/mod.ts";
import { type ServedProgram, serveProgram } from "../service/program/mod.ts";
import { isProxyMethod, type ProgramSettings } from "../service/proxy_protocol/mod.ts";
import type { HttpSettings } from "../service/http_settings/mod.ts";
import type { WorkerChildren } from "./capture_children.ts";
import { ioUringAdvice } from "./io_uring_advice.ts";
import { serveSite } from "./lazy_used_site.ts";
import { openContainer } from "./open_container.ts";
import { StartDeadline } from "./start_deadline.ts";

/** The resources that a worker has set up before it starts its program. */
export interface PreparedWorker {
  readonly claim: Claim;
  readonly serving: ServeOptions;
  readonly children: WorkerChildren;
  /** The time of `performance.now` from which the agent counts `start_timeout`. */
  readonly startedAtMs: number;
  /** Asks the agent how much of that timeout is left. */
  readonly startLeftMs: () => Promise<number>;
  /** See `givesUpEarly`. */
  readonly givesUpEarly: boolean;
  /** See `mustListen`. */
  readonly mustListen: boolean;
  /** Aborts when the lease of an exactly-one service is nearly over. */
  readonly leaseEnding: AbortSignal;
  readonly interceptor: Interceptor | undefined;
  readonly note: (line: string) => void;
}

/** Serves a package that has `command`, `uses`, `[cell.http]` or `[cell.tcp]`. Throws like `serveProgram`. */
export async function runProgram(opened: Package, worker: PreparedWorker): Promise<ServedProgram> {
  const { manifest, schema } = opened;
  const { claim, serving, children, startedAtMs, note } = worker;
  const { folder, hasEntry } = serviceFiles(opened);
  const startTimeoutMs = releaseSettings(manifest).startTimeoutMs + openingTimeMs(manifest);
  const hasMethods = !Object.keys(schema.methods).every(isProxyMethod);
  const settings = settingsOf(opened);
  const site = settings.http && siteAdvice(opened, settings.http);
  const container = await openContainer(opened, "instance", note);
  const afterStart = container && settings.isTcp ? await prepareDatabase(opened, container.secrets) : undefined;
  if (container !== undefined) children.watchLines((text) => container.observe(text));
  const isSandboxed = process.env[SANDBOX_VARIABLE] !== undefined;
  const filters = { isSandboxed, hasOpenFiles: worker.interceptor !== undefined };
  let advice: string | undefined;
  children.watchLines((text) => advice ??= ioUringAdvice(text, filters));
  using deadline = new StartDeadline(startTimeoutMs, performance.now() - startedAtMs, worker.startLeftMs);
  return await serveProgram(schema, claim, note, { ...serving, site }, {
    settings,
    container,
    afterStart,
    serveSite,
    interceptor: worker.interceptor,
    entry: !hasEntry || container ? undefined : {
      load: () => importFile(opened.entry, { log: hasMethods ? note : () => {}, name: manifest.entry }),
      handlersOf: hasMethods ? (exports) => handlersOf(manifest.entry, exports, { ...manifest, schema }) : undefined,
    },
    filesFolder: folder,
    assetFolder: assetFolder(claim.name),
    workingFolder: dataDirectory(claim.name),
    dataFolder: () => dataDirectory(claim.name),
    exclusiveFolder: manifest.isSingle && manifest.swap === "after" ? dataDirectory(claim.name) : undefined,
    lastChance: worker.leaseEnding,
    startTimeoutMs,
    startDeadline: deadline.signal,
    givesUpEarly: worker.givesUpEarly,
    mustListen: worker.mustListen,
    hasVisitors: !(DEV_VARIABLE in process.env),
    watcher: () => children.watcher(),
    failureAdvice: () => advice === undefined ? "" : `. ${advice}`,
    flushOutput: () => children.flush(),
  });
}

/** Throws if a database must not start yet. Returns the command that it needs after its start, if any. */
async function prepareDatabase(
  { manifest }: Package,
  variables: Record<string, string>,
): Promise<string[] | undefined> {
  const { assertUpgradeLoaded, databaseOf, resumedRotationCommand } = await import("../package/databases/mod.ts");
  const { service } = manifest;
  if (variables["PGDATA"] !== undefined) assertUpgradeLoaded(service, dataDirectory(service), variables["PGDATA"]);
  const database = databaseOf(manifest);
  return database && resumedRotationCommand(database, Object.keys(variables));
}

/** If the working directory shows another release, the command names its files by their paths in the package. */
function settingsOf(opened: Package): ProgramSettings {
  const settings = programSettings(opened.manifest);
  if (settings.command === undefined || settings.image !== undefined || seesOwnFiles(opened)) return settings;
  const { shown } = opened.manifest.tree!;
  const command = settings.command.map((word, index) =>
    index > 0 && Object.hasOwn(shown, normalize(word)) ? join(opened.path, shown[normalize(word)]!) : word
  );
  return { ...settings, command };
}

/** The tag leaves out the release's variables, because visitors see it and could test guesses of their values. */
function siteAdvice({ sha256 }: Package, http: HttpSettings): SiteAdvice {
  const tag = Bun.hash(`${sha256} ${process.env[KEPT_RELEASE_VARIABLE]}`).toString(36);
  return {
    tag,
    hasStaticFiles: http.static !== undefined,
    ...http.sticky && { isSticky: true },
    ...http.password !== undefined && { hasPassword: true },
  };
}
