/** The sandbox of a trial start, in which a command loads a service's npm packages on the machine that packs them. */
import { existsSync, realpathSync } from "node:fs";
import { dirname, isAbsolute, resolve } from "node:path";
import { orElse } from "../../base/mod.ts";
import { markSandboxed, SANDBOX_VARIABLE } from "../home/mod.ts";
import { scopeOwnSignals } from "../sys/mod.ts";
import { homePlaces, isWithin, localPathProblem, resolvedPath } from "./allowed_path_checks.ts";
import { bubblewrapConfiner } from "./bubblewrap.ts";
import { CAPSID_DEFAULTS, type CapsidSettings } from "./capsid_settings.ts";
import { chooseSandbox, type ChosenSandbox, type SandboxRequest, viewOf } from "./choose_sandbox.ts";
import { RESOLVER_FOLDERS } from "./dns_resolver_files.ts";
import { landlockConfiner } from "./landlock_confiner.ts";
import { systemFiles } from "./system_files.ts";
import type { Confiner, Launch, SandboxPlan } from "./sandbox_plan.ts";

/** A trial belongs to no service, so the agent refuses it everything. */
const NO_SERVICE = "";

/** In a trial: takes the steps with which a worker completes its sandbox, if it has one. */
export function confineTrial(): void {
  const level = process.env[SANDBOX_VARIABLE];
  if (level !== undefined) markSandboxed(NO_SERVICE);
  if (level === "bubblewrap") scopeOwnSignals();
}

/** The files that a trial start may access. A trial start checks that a service's npm packages load. */
export interface TrialFiles {
  /** The code to load. */
  readonly read: readonly string[];
  /**
   * The only folder that the trial start may write, unless its sandbox sees the whole machine. The caller removes it
   * with `removeSandboxFiles`.
   */
  readonly folder: string;
}

/**
 * Sandboxes the trial start, which checks that a service's npm packages load, with the service's own settings as far as
 * this machine supports them. It sets no resource limits.
 */
export class TrialSandbox {
  readonly #confiners: { readonly [level in "bubblewrap" | "landlock"]: Confiner };
  readonly #chosen: ChosenSandbox;

  /** `launcher` is the command that calls `launchConfined`. */
  constructor(request: SandboxRequest, private readonly launcher: readonly string[]) {
    const bubblewrap = bubblewrapConfiner(viewOf(request), launcher);
    this.#confiners = { bubblewrap, landlock: landlockConfiner(launcher) };
    const choose = (settings: CapsidSettings | undefined): ChosenSandbox =>
      chooseSandbox({ ...request, settings }, (level) => this.#confiners[level].problem(settings?.network ?? "all"));
    // The service may be meant for another machine, so fall back if this machine cannot enforce its settings.
    const written = request.settings ?? CAPSID_DEFAULTS;
    this.#chosen = orElse(() => choose(request.settings), undefined) ??
      choose({ ...written, sandbox: "auto", network: written.network === "all" ? "all" : "cluster" });
  }

  /** The mechanism that confines the trials. */
  get level(): ChosenSandbox["level"] {
    return this.#chosen.level;
  }

  /**
   * Whether the service's settings ask for a sandbox that shows only its own files, but this machine cannot provide any
   * sandbox.
   */
  get isMissing(): boolean {
    const { level, view, settings } = this.#chosen;
    return level === "none" && view === "own" && settings.sandbox !== "off";
  }

  /** The launch that runs `trial` in the sandbox, and a test of whether the trial can read a path. */
  wrap(trial: Launch, files: TrialFiles): { readonly launch: Launch; canRead(path: string): boolean } {
    const { level, view } = this.#chosen;
    if (level === "none") return { launch: trial, canRead: () => true };
    const plan = this.#plan(files);
    const places = view === "own" && { HOME: files.folder, TMPDIR: "/tmp" };
    const env = { ...trial.env, ...places, [SANDBOX_VARIABLE]: level };
    const readable = plan.read.map(resolvedPath);
    const canRead = (path: string): boolean => {
      const real = orElse(() => realpathSync(path), undefined);
      if (real === undefined) return false;
      const place = plan.hidden.find((one) => isWithin(real, one));
      if (place === undefined && view === "machine") return true;
      return readable.some((folder) => isWithin(real, folder) && isWithin(folder, place ?? "/"));
    };
    return { launch: this.#confiners[level].wrap(plan, { ...trial, env }), canRead };
  }

  /**
   * Returns the network access of a trial start. A confined trial gets none, because a gateway on loopback could not
   * identify it and would give it a user's rights.
   */
  #network(): CapsidSettings["network"] {
    const { level, view, settings: { network } } = this.#chosen;
    if (level === "none" || view === "machine" || network !== "all") return network;
    return this.#confiners[level].problem("cluster") === undefined ? "cluster" : network;
  }

  #plan({ read, folder }: TrialFiles): SandboxPlan {
    const { level, view, settings } = this.#chosen;
    const hidden = homePlaces().filter(existsSync);
    const [executable, script] = this.launcher.filter((word) => isAbsolute(word));
    const code = [executable!, ...script === undefined ? [] : [dirname(script)], ...read];
    // A trial gets only read access to the service's paths, because it must not change the service's files.
    const asked = [...settings.read, ...settings.write]
      .filter((path) => localPathProblem({ read: [path], write: [] }) === undefined).map((path) => resolve(path));
    return {
      instance: NO_SERVICE,
      level,
      view,
      hidden,
      read: view === "machine"
        ? code.filter((path) => hidden.some((place) => isWithin(resolvedPath(path), place)))
        : [...systemFiles(), ...RESOLVER_FOLDERS.filter(existsSync), ...code, ...asked],
      // The runtime finds a `node_modules` by listing the folder that has it.
      list: view === "machine" ? [] : [...new Set(read.map(dirname))],
      write: [folder],
      ownFolder: folder,
      network: this.#network(),
      limits: {},
      isRequired: false,
    };
  }
}
