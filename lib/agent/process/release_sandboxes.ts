import { mkdirSync } from "node:fs";
import { dirname, isAbsolute } from "node:path";
import { CellError, logFailure, realmOf, SECOND, toCellError } from "../../base/mod.ts";
import {
  assertSandboxed,
  bubblewrapConfiner,
  canEnterSandboxes,
  canLauncherMount,
  capOf,
  CAPSID_DEFAULTS,
  chooseLentSandbox,
  chooseSandbox,
  type ChosenSandbox,
  type Confiner,
  deviceGap,
  enterSandbox,
  enterSandboxConfined,
  hasOwnBinary,
  type InstalledPrograms,
  installedPrograms,
  landlockConfiner,
  landlockGaps,
  type Launch,
  lentSandboxProblem,
  Limiter,
  localPathProblem,
  makeOwnFolder,
  mayLauncherMount,
  outboundProblem,
  planLentSandbox,
  planSandbox,
  renewResolverCopies,
  replacedFiles,
  reviewConfinement,
  type SandboxPlan,
  type SandboxView,
  shareIpc,
  viewOf,
  withConfinement,
  withMounts,
  workerNetwork,
} from "../../host/sandbox/mod.ts";
import {
  assetFolder,
  dataDirectory,
  formatInstanceId,
  home,
  localSecret,
  NETWORK_VARIABLE,
  OWN_FOLDER_VARIABLE,
  recordConfinement,
  SANDBOX_VARIABLE,
} from "../../host/home/mod.ts";
import { makeLogFiles } from "../../host/logs/mod.ts";
import type { FolderMount } from "../../host/sys/mod.ts";
import { withContainerOrder } from "../../image/container/mod.ts";
import {
  completePackage,
  type PackageManifest,
  packageManifest,
  packagePath,
  prepareView,
  programSettings,
  roleOf,
  serviceFiles,
  showsFiles,
} from "../../package/mod.ts";
import type { InstanceId } from "../core/mod.ts";
import { cronWarnings } from "./cron_warnings.ts";
import { containerOrder, imageWarnings, unpackedImageOf, withContainer, workerVariables } from "./image_sandbox.ts";
import { prepareStage } from "./release_stage.ts";
import { ipcPartners, type RunningInstance } from "./running_sandboxes.ts";
import type { WorkerCode } from "./worker_code.ts";
import { collectorAuthorityFiles } from "./worker_environment.ts";
import { assertConfinable } from "./confined_packages.ts";

/** The warning for a release whose processes cannot mount their own view. */
const SHARED_FILES_WARNING =
  "releases overlap: during a deploy, old instances find the new release's files in the working directory. " +
  'Keeping them apart needs bubblewrap, or an agent that may mount. swap = "after" below [cell] avoids the overlap';

/**
 * The minimum interval between refreshes of the DNS resolver files that are copied for sandboxes. All sandboxes share
 * the copies, and each heartbeat may trigger a refresh.
 */
const RESOLVER_RENEWAL_MS = 1 * SECOND;

/** The part of a release that decides its sandbox. */
export type SandboxedCode = Pick<WorkerCode, "package" | "marks">;

type LaunchedCode = Pick<WorkerCode, "package" | "env">;

/** Gives the releases of this node their sandboxes. */
export class ReleaseSandboxes {
  readonly limiter: Limiter;
  readonly #bubblewrap: { readonly [view in SandboxView]: Confiner };
  readonly #landlock: Confiner;
  #canLauncherMount: boolean | undefined;
  #resolverRenewedAtMs = -Infinity;
  /** The last logged warnings of each service. */
  readonly #told = new Map<string, string>();
  readonly #ofCron = new Map<string, string[]>();
  /** The sandboxes for which a problem with the resolver's files has been logged. */
  readonly #toldOfResolver = new WeakSet<SandboxPlan>();

  /** `launcher` is the command that calls `runLauncher`: this program and a subcommand. */
  constructor(
    private readonly launcher: readonly string[],
    private readonly log: (line: string) => void,
    private readonly nodeHosts: () => string[],
  ) {
    this.#bubblewrap = { machine: bubblewrapConfiner("machine", launcher), own: bubblewrapConfiner("own", launcher) };
    this.#landlock = landlockConfiner(launcher);
    this.limiter = new Limiter({ home: home(), log });
  }

  /**
   * Returns the sandbox for a release on this node. Undefined for a role, which is Cell's own code and needs the node's
   * keys. Throws FAILED_PRECONDITION for settings that this machine cannot enforce, and like `packageManifest`.
   */
  choose({ package: sha256, marks }: SandboxedCode): ChosenSandbox | undefined {
    if (marks.origin?.lent !== undefined) return chooseLentSandbox(this.#bubblewrap.own);
    const isInstalled = marks.origin !== undefined;
    if (!isInstalled && roleOf(sha256) !== undefined) return undefined;
    const manifest = packageManifest(sha256);
    const network = manifest.capsid?.network ?? "all";
    const ofImage = manifest.image === undefined ? [] : imageWarnings(network);
    const settings = manifest.capsid ?? ((manifest.image ?? manifest.isConfined) && CAPSID_DEFAULTS);
    const ofConfined = manifest.isConfined ? this.#confinedWarnings(manifest) : [];
    const wish = { settings, isInstalled, predatesSandbox: marks.predatesSandbox };
    const chosen = chooseSandbox(wish, (level) => this.#confiner(level, viewOf(wish)).problem(network));
    if (manifest.image !== undefined && chosen.level !== "bubblewrap") {
      throw new CellError("FAILED_PRECONDITION", "an image needs bubblewrap. After installing it: cell down; cell up");
    }
    const problem = chosen.level === "none" ? undefined : localPathProblem(chosen.settings);
    if (problem !== undefined) throw new CellError("FAILED_PRECONDITION", problem.message);
    const gaps = chosen.level === "landlock" ? landlockGaps() : [];
    const open = gaps.length === 0 ? [] : [`Landlock leaves open on this kernel: ${gaps.join(", ")}`];
    const unkept = this.limiter.check({
      limits: chosen.settings.limits,
      isRequired: chosen.settings.sandbox === "required",
    });
    const devices = isInstalled && chosen.level !== "none" ? deviceGap() ?? [] : [];
    const overlaps = showsFiles(manifest) && manifest.swap !== "after" && !this.#canMount(chosen);
    const files = [this.#unboundedFiles(chosen), overlaps ? SHARED_FILES_WARNING : []].flat();
    const ofCron = this.#cronWarnings(sha256);
    return { ...chosen, warnings: [chosen.warnings, open, unkept, files, devices, ofImage, ofConfined, ofCron].flat() };
  }

  /** Like `choose`, for a release that is being deployed. Also throws like `assertSandboxed`. */
  admit(service: string, code: SandboxedCode): ChosenSandbox | undefined {
    const chosen = this.choose(code);
    if (chosen !== undefined) assertSandboxed(service, chosen);
    return chosen;
  }

  /** Returns why this node cannot run lent services; undefined if it can. */
  lentProblem(): string | undefined {
    return lentSandboxProblem(this.#bubblewrap.own);
  }

  /** Whether the processes of a release have the view of their own files mounted. Throws like `choose`. */
  givesOwnView(code: SandboxedCode): boolean {
    const chosen = showsFiles(packageManifest(code.package)) ? this.choose(code) : undefined;
    return chosen !== undefined && this.#canMount(chosen);
  }

  /** Throws if a confined release would get a weaker sandbox than its own, and like `assertConfinable`. */
  #confinedWarnings(manifest: PackageManifest): string[] {
    assertConfinable(manifest);
    const network = manifest.capsid?.network ?? "all";
    const problem = this.#bubblewrap.own.problem(network) ?? this.#bubblewrap.own.problem("cluster");
    if (problem !== undefined) {
      const why = `a confined service needs bubblewrap, but ${problem}. cell doctor says what adds it`;
      throw new CellError("FAILED_PRECONDITION", why);
    }
    const lack = network === "all" && manifest.image === undefined ? outboundProblem() : undefined;
    const { pool: _, ...limits } = capOf(realmOf(manifest)) ?? {};
    const unkept = this.limiter.check({ limits, isRequired: false }).map((line) => `its application's cap: ${line}`);
    return [...lack === undefined ? [] : [`it has no outbound network, since ${lack}`], ...unkept];
  }

  /** Reads an image's scripts once, and not at each start. */
  #cronWarnings(sha256: string): string[] {
    const warnings = this.#ofCron.get(sha256) ?? cronWarnings(packagePath(sha256), packageManifest(sha256));
    if (warnings !== undefined) this.#ofCron.set(sha256, warnings);
    return warnings ?? [];
  }

  #canMount(chosen: ChosenSandbox): boolean {
    if (chosen.level === "bubblewrap") return true;
    return mayLauncherMount(chosen) && (this.#canLauncherMount ??= canLauncherMount(this.launcher));
  }

  #mounts(service: string, sha256: string, chosen: ChosenSandbox): FolderMount[] {
    if (!showsFiles(packageManifest(sha256))) return [];
    return this.#canMount(chosen) ? [prepareView(service, sha256)] : [];
  }

  /**
   * Returns a warning if a sandbox's files in /tmp do not count against its memory limit. With `sandbox = "required"`,
   * it throws FAILED_PRECONDITION instead.
   */
  #unboundedFiles({ level, view, settings }: ChosenSandbox): string[] {
    if (level === "none" || settings.limits.memoryBytes === undefined) return [];
    if (this.limiter.countsFilesInMemory() || this.#confiner(level, view).boundsTemporaryFiles()) return [];
    const gap = "files in /tmp do not count for the memory limit: that needs bubblewrap 0.7 or a control group";
    if (settings.sandbox !== "required") return [gap];
    throw new CellError("FAILED_PRECONDITION", `[cell.capsid] sandbox = "required", but ${gap}`);
  }

  /**
   * Creates the files that a worker cannot create in its sandbox, and returns the sandbox's plan. The caller removes
   * the plan's own folder. `task` is the command of a task, which has no log.
   */
  prepare(
    id: InstanceId,
    code: SandboxedCode & LaunchedCode,
    chosen: ChosenSandbox,
    task?: readonly string[],
  ): SandboxPlan {
    const instance = formatInstanceId(id);
    const [executable, script] = this.launcher.filter((word) => isAbsolute(word));
    const isConfined = chosen.level !== "none";
    const warnings = chosen.warnings.join("; ");
    if (warnings !== (this.#told.get(id.service) ?? "")) this.#tell(id.service, warnings);
    dataDirectory(id.service);
    const program = [executable!, ...script === undefined ? [] : [dirname(script)]];
    const lent = code.marks.origin?.lent;
    if (lent !== undefined) {
      completePackage(code.package);
      const mounts = this.#mounts(id.service, code.package, chosen);
      const files = { service: id.service, instance, program, package: packagePath(code.package), mounts };
      return planLentSandbox(lent, { ...files, ownFolder: makeOwnFolder() });
    }
    if (isConfined) {
      localSecret();
      completePackage(code.package);
      this.#makeAssetFolder(id.service, code);
    }
    const image = unpackedImageOf(code.package);
    const manifest = packageManifest(code.package);
    const ownPlan = planSandbox(chosen, {
      service: id.service,
      instance,
      program: [...program, ...collectorAuthorityFiles()],
      package: packagePath(code.package),
      mounts: this.#mounts(id.service, code.package, chosen),
      logs: isConfined && task === undefined ? makeLogFiles(instance) : [],
      copies: chosen.level === "bubblewrap" && chosen.view === "own" ? this.#resolverCopies() : undefined,
      installed: isConfined && image === undefined && !manifest.isConfined ? programsOf(code, chosen, task) : undefined,
      ownFolder: makeOwnFolder(),
    });
    const plan = image === undefined ? ownPlan : withContainer(ownPlan, code.package);
    // The author of an installed package could name any application.
    if (!manifest.isConfined || chosen.isInstalled) {
      reviewConfinement(id.service);
      return plan;
    }
    const realm = realmOf(manifest);
    recordConfinement(id.service, realm);
    return withConfinement(plan, realm, this.nodeHosts());
  }

  /** The launch that runs `worker` under `plan`. */
  wrap(plan: SandboxPlan, worker: Launch, code: LaunchedCode, purpose: "instance" | "task" = "instance"): Launch {
    if (purpose === "task") assertNotLent(plan);
    if (plan.level === "none") return plan.mounts ? withMounts(this.launcher, plan.mounts, worker) : worker;
    const confiner = this.#confiner(plan.level, plan.view);
    const enclose = (plan: SandboxPlan): Launch => confiner.wrap(plan, sandboxedLaunch(plan, worker, code));
    return shareIpc(ipcPartners(plan, purpose), () => enclose({ ...plan, sharesIpc: true })) ?? enclose(plan);
  }

  /**
   * The launch that runs a task among the processes of `instance`. Throws FAILED_PRECONDITION if its sandbox cannot be
   * entered on this machine.
   */
  enter(instance: RunningInstance, plan: SandboxPlan, runner: Launch, code: LaunchedCode): Launch {
    assertNotLent(plan);
    if (plan.view === "machine" || plan.level === "none") {
      return this.wrap({ ...plan, reachesOutside: true }, runner, code, "task");
    }
    if (plan.level === "landlock" || !canEnterSandboxes()) {
      const lacking = plan.level === "landlock" ? "bubblewrap, and it runs under Landlock" : "nsenter of util-linux";
      throw new CellError("FAILED_PRECONDITION", `entering ${instance.name} needs ${lacking}`);
    }
    const { workerPid, container } = instance;
    const launch = sandboxedLaunch(plan, runner, code, container);
    if (container) return enterSandbox(workerPid, launch);
    if (hasOwnBinary(workerPid, this.launcher[0]!)) return enterSandboxConfined(this.launcher, workerPid, launch);
    throw new CellError(
      "FAILED_PRECONDITION",
      `${instance.name} runs an earlier binary of Cell. Restart it to enter it`,
    );
  }

  /**
   * Passes changes of the DNS resolver's files on to a running sandbox, or logs once that the sandbox cannot get them.
   */
  followResolver(plan: SandboxPlan | undefined): void {
    if (plan === undefined) return;
    const problem = this.#resolverProblem(plan);
    if (problem === undefined || this.#toldOfResolver.has(plan)) return;
    this.#toldOfResolver.add(plan);
    this.log(`warn: ${plan.instance} may fail to resolve names: ${problem}`);
  }

  #resolverProblem({ copies, resolverInodes = {} }: SandboxPlan): string | undefined {
    try {
      if (copies !== undefined && performance.now() - this.#resolverRenewedAtMs >= RESOLVER_RENEWAL_MS) {
        this.#resolverRenewedAtMs = performance.now();
        renewResolverCopies();
      }
      const [replaced] = replacedFiles(resolverInodes);
      return replaced && `${replaced} was replaced, and Landlock opens the new file only after \`cell restart\``;
    } catch (error) {
      return toCellError(error).message;
    }
  }

  /**
   * Copies the resolver's files for the sandboxes. On failure, as on a full disk, returns undefined and the sandbox
   * gets the originals.
   */
  #resolverCopies(): SandboxPlan["copies"] {
    return logFailure(this.log, "warn: copying the resolver's files", renewResolverCopies);
  }

  /** A sandbox gets only folders that exist at its start. On a full disk, the site starts without this one. */
  #makeAssetFolder(service: string, code: SandboxedCode): void {
    if (programSettings(packageManifest(code.package)).http?.static === undefined) return;
    logFailure(this.log, `warn: ${service} will not serve the assets of its other releases`, () => {
      mkdirSync(assetFolder(service), { recursive: true, mode: 0o700 });
    });
  }

  #tell(service: string, warnings: string): void {
    this.#told.set(service, warnings);
    if (warnings !== "") this.log(`warn: ${service}: ${warnings}`);
  }

  #confiner(level: "bubblewrap" | "landlock", view: SandboxView): Confiner {
    return level === "bubblewrap" ? this.#bubblewrap[view] : this.#landlock;
  }
}

/** The owner's installed programs that a release may start. A stranger's package gets only those of the system. */
function programsOf(
  code: LaunchedCode,
  chosen: ChosenSandbox,
  task: readonly string[] = [],
): InstalledPrograms | undefined {
  if (chosen.view !== "own" || chosen.isInstalled) return undefined;
  const manifest = packageManifest(code.package);
  const { command = [], health } = programSettings(manifest);
  const { folder } = serviceFiles({ path: packagePath(code.package), manifest });
  const commands = [command, health?.command ?? [], task];
  return installedPrograms({ commands, variables: code.env, folder, writable: chosen.settings.write });
}

function assertNotLent({ instance, lent }: SandboxPlan): void {
  if (lent === undefined) return;
  throw new CellError("FAILED_PRECONDITION", `running a command beside ${instance}: a lent service starts no process`);
}

/** Adds to a launch what a worker learns about its sandbox, and the order for its image. */
function sandboxedLaunch(
  plan: SandboxPlan,
  worker: Launch,
  code: LaunchedCode,
  running?: RunningInstance["container"],
): Launch {
  const told = {
    [SANDBOX_VARIABLE]: plan.level,
    [OWN_FOLDER_VARIABLE]: plan.ownFolder,
    ...workerNetwork(plan) !== "all" && { [NETWORK_VARIABLE]: workerNetwork(plan) },
  };
  const launch = { ...worker, env: { ...worker.env, ...plan.env, ...told } };
  if (plan.container === undefined) return launch;
  const order = containerOrder(plan, code.package, code.env, launch, running);
  // This worker stays out of the data folder, because the runtime looks for libraries in its working directory.
  return withContainerOrder({ ...launch, folder: "/" }, order);
}

/** Returns HOME and TMPDIR for a worker that sees only its own files, since the user's folders are hidden from it. */
export function ownPlaces(service: string, plan: SandboxPlan | undefined): Record<string, string> {
  return plan?.view === "own" && plan.level !== "none" ? { HOME: dataDirectory(service), TMPDIR: "/tmp" } : {};
}

/** The variables that the worker of an instance or a task gets for its release. Also records the release's stage. */
export function releaseVariables(service: string, plan: SandboxPlan | undefined, code: LaunchedCode): Launch["env"] {
  return { ...ownPlaces(service, plan), ...workerVariables(plan, code.env), ...prepareStage(service, code.package) };
}
