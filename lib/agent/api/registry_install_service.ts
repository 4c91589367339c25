import { existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type {
  DeployAnswer,
  DeployPreview,
  InstallRequest,
  NamedRelease,
  Origin,
  PreviewApi,
  RegistryApi,
} from "../../service/agent_api/mod.ts";
import { CellError, orElse } from "../../base/mod.ts";
import type { Cluster } from "../../cluster/mod.ts";
import { assertUserServiceName, home } from "../../host/home/mod.ts";
import {
  checkEnvironment,
  offerPackage,
  packageManifest,
  parseHosts,
  portWarnings,
  programSettings,
  publicPortsOf,
  roleOf,
} from "../../package/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import {
  type Code,
  codeOf,
  deploy,
  type LocalServices,
  previewDeploy,
  refuseTaken,
  type ReleaseRequest,
} from "../services/mod.ts";
import { SERVICES_MAX } from "./agent_service.ts";

/** The parts of the agent that installing needs. */
export interface RegistryInstallServiceOptions {
  readonly local: LocalServices;
  readonly cluster: Cluster;
  /** Whether the cluster has a service of this name. */
  isKept(service: string): Promise<boolean>;
}

/**
 * Implements the RPC methods that install services from the package registry. A local service name, and its folder in
 * `data/`, stay reserved for one service of one author.
 */
export class RegistryInstallService implements RegistryApi, Pick<PreviewApi, "previewInstall"> {
  constructor(private readonly options: RegistryInstallServiceOptions) {
    options.cluster.answer({
      async *lend(_caller, item) {
        yield* (await import("../../registry/mod.ts")).serveItem(item);
      },
    });
  }

  async install(requests: InstallRequest[]): Promise<DeployAnswer[]> {
    const { local } = this.options;
    const codes = await this.#codesOf(requests);
    const answers: DeployAnswer[] = [];
    for (const [index, request] of requests.entries()) {
      answers.push(await local.withLock(request.name, () => this.#install(request, codes[index]!)));
    }
    local.prune();
    await local.announce();
    return answers;
  }

  async previewInstall(requests: InstallRequest[]): Promise<DeployPreview[]> {
    const codes = await this.#codesOf(requests);
    return await Promise.all(requests.map(async (one, index) => {
      const preview = await previewDeploy(this.#releaseOf(one), codes[index]!, this.options.local);
      const skipped = preview.isNew ? await this.#waitingSecretWarnings(one.name) : [];
      const { hosts = [], areLost } = this.#hostsBefore(one);
      const lost = `${one.name} loses its hosts, because this release has another path or methods in [cell.http]. ` +
        `To publish it again, install it with --host ${hosts.join(" --host ")}`;
      return {
        ...preview,
        warnings: [...preview.warnings ?? [], ...skipped, ...areLost ? [lost] : [], ...this.#portWarnings(one)],
      };
    }));
  }

  origins(): Promise<NamedRelease[]> {
    return Promise.resolve(
      this.options.local.supervisor.deployed.all().flatMap(({ name, releases }) =>
        releases.filter(({ marks }) => !marks.origin?.lent).map(({ package: sha256, species, marks }) => ({
          name,
          package: sha256,
          species,
          origin: marks.origin ?? null,
        }))
      ),
    );
  }

  borrow(node: string, item: string): AsyncGenerator<Uint8Array, void, void> {
    return this.options.cluster.networkFor("asking another node").remoteNodes.agentOf(node).lend(item);
  }

  async #codesOf(requests: readonly InstallRequest[]): Promise<Code[]> {
    const { local, isKept } = this.options;
    local.assertOpen("installing");
    const codes: Code[] = [];
    for (const request of requests) {
      this.#assertFree(request);
      if (await isKept(request.name)) throw taken(request, "the cluster has a service of this name");
      codes.push(await installedCode(request));
    }
    const names = new Set([...local.supervisor.deployed.all(), ...requests].map(({ name }) => name));
    if (names.size > SERVICES_MAX) {
      throw new CellError("RESOURCE_EXHAUSTED", `installing: a node holds at most ${SERVICES_MAX} services`);
    }
    return codes;
  }

  /**
   * Returns a warning for each secret that was set for `name` with `--new`. Installed code gets no such secret, because
   * authors choose the names of their dependencies.
   */
  async #waitingSecretWarnings(name: string): Promise<string[]> {
    const { sealed } = this.options.local;
    return (await sealed.secretNames(name, await sealed.waiting(name))).map((secret) =>
      `${name} does not get the secret ${secret}: installed code takes none that was set with --new. ` +
      `Set it after the installation: cell secret set ${name} ${secret}`
    );
  }

  async #install(request: InstallRequest, code: Code): Promise<DeployAnswer> {
    const { local } = this.options;
    // Another request may have taken the name since the first check.
    this.#assertFree(request);
    if (local.supervisor.deployed.get(request.name) === undefined) claimData(request);
    offerPackage(request.package);
    const release = this.#releaseOf(request);
    const answer = await deploy(release, code, local);
    if (release.isUntried) this.#putLatestLast(request.name);
    return answer;
  }

  /**
   * Returns the HTTP hosts of the installed service. `areLost` is true if the update would claim a different path on
   * those hosts or publish different methods.
   */
  #hostsBefore({ name, package: sha256, origin }: InstallRequest): { hosts?: string[]; areLost?: boolean } {
    const before = this.options.local.supervisor.deployed.get(name)?.releases.at(-1);
    const hosts = before?.marks.origin?.hosts;
    if (origin.hosts !== undefined || !hosts?.length) return {};
    const [old, now] = [before!.package, sha256].map((one) =>
      orElse(() => programSettings(packageManifest(one)).http, undefined)
    );
    return { hosts, areLost: old?.path !== now?.path || old?.methods !== now?.methods };
  }

  /** The ports that the operator has opened, now or earlier. Throws INVALID_ARGUMENT for one that the package lacks. */
  #portsOf({ name, package: sha256, origin }: InstallRequest): number[] {
    const offered = publicPortsOf(packageManifest(sha256));
    const unknown = origin.ports?.find((port) => !offered.includes(port));
    if (unknown !== undefined) {
      const why = `its [cell.ports] has ${offered.join(", ") || "no port"}`;
      throw new CellError("INVALID_ARGUMENT", `opening port ${unknown} for ${name}: ${why}`);
    }
    const wanted = origin.ports ??
      this.options.local.supervisor.deployed.get(name)?.releases.at(-1)?.marks.origin?.ports;
    return offered.filter((port) => wanted?.includes(port));
  }

  #portWarnings(request: InstallRequest): string[] {
    const manifest = packageManifest(request.package);
    const opened = this.#portsOf(request);
    const closed = request.origin.ports ? [] : publicPortsOf(manifest).filter((port) => !opened.includes(port));
    return [
      ...portWarnings(request.name, manifest, opened),
      ...closed.map((port) =>
        `port ${port} of ${request.name} stays closed. To open it, install it with --port ${port}`
      ),
    ];
  }

  #releaseOf(request: InstallRequest): ReleaseRequest {
    const { name, package: sha256, origin, parallel, env, unsetEnv } = request;
    const { deployed, core } = this.options.local.supervisor;
    const isAsleep = core.instancesOf(name).every(({ pid }) => pid === undefined);
    const settings = { ...deployed.get(name) === undefined && { replicas: 0, minReplicas: 0 }, ...env && { env } };
    const release = { service: name, package: sha256, mode: "deploy", parallel, force: true } as const;
    const ports = this.#portsOf(request);
    const before = this.#hostsBefore(request);
    const hosts = before.areLost ? undefined : origin.hosts ?? before.hosts;
    return {
      ...release,
      ...settings,
      ...unsetEnv && { unsetEnv },
      origin: { ...origin, ...hosts && { hosts: parseHosts(hosts, "its hosts") }, ...ports.length > 0 && { ports } },
      isUntried: isAsleep || parallel,
    };
  }

  /**
   * Makes sure that the author's latest version has the highest local release number, because callers without a schema
   * are routed to that release.
   */
  #putLatestLast(name: string): void {
    const { store, supervisor } = this.options.local;
    const { releases } = supervisor.deployed.get(name)!;
    const latest = releases.toSorted((a, b) => a.marks.origin!.release - b.marks.origin!.release).at(-1)!;
    if (latest === releases.at(-1) || releases.some(({ role }) => role === "candidate")) return;
    const again = { ...latest, marks: { ...latest.marks, again: latest.number }, parallel: false, observeMs: 0 };
    store.atomically(() => store.promote(name, store.addCandidate(name, again)));
    supervisor.reload(name);
  }

  #assertFree(request: InstallRequest): void {
    const { name, origin } = request;
    const { roles, supervisor } = this.options.local;
    assertUserServiceName(name);
    refuseTaken(name);
    if (roles.adviceFor(name) !== "") throw taken(request, "a role of cell has this name");
    const releases = supervisor.deployed.get(name)?.releases;
    for (const { marks: { origin: found } } of releases ?? []) {
      if (found === undefined) throw taken(request, "a service that was deployed from files has this name here");
      if (ownerOf(found) !== ownerOf(origin)) throw taken(request, `${ownerOf(found)} has this name here`);
    }
    const data = join(home(), "data", name);
    if (releases !== undefined || !existsSync(data) || readdirSync(data).length === 0) return;
    if (existsSync(ownerFile(name)) && readFileSync(ownerFile(name), "utf8") === ownerOf(origin)) return;
    throw taken(request, `another service of this name has left its files in ${data}`);
  }
}

/**
 * Returns the code of a package to install. Rejects a package that names a built-in role, which would run outside the
 * sandbox.
 */
async function installedCode({ name, package: sha256, origin, env = {} }: InstallRequest): Promise<Code> {
  if (origin.lent) throw new CellError("INVALID_ARGUMENT", `installing ${name}: only cell lend makes lent services`);
  checkEnvironment(env, "the environment");
  Object.values(origin.aliases).forEach(assertUserServiceName);
  const code = await codeOf({ service: origin.service, package: sha256, mode: "deploy" });
  // The author's signature would cover no source of the image, and its reference could name any address.
  if (packageManifest(sha256).image !== undefined) {
    throw new CellError(
      "INVALID_ARGUMENT",
      `installing ${name}: its package names an image. Deploy images with cell deploy`,
    );
  }
  if (roleOf(sha256) === undefined) return code;
  throw new CellError("INVALID_ARGUMENT", `installing ${name}: its package claims to be a role of cell`);
}

/** Records which author's service owns `data/NAME`, because the folder survives `cell rm`. */
function claimData({ name, origin }: InstallRequest): void {
  mkdirSync(dirname(ownerFile(name)), { recursive: true, mode: 0o700 });
  replaceFile(ownerFile(name), ownerOf(origin));
}

function ownerFile(name: string): string {
  return join(home(), "registry", "owners", name);
}

function ownerOf({ service, authority }: Origin): string {
  return `${service} of ${authority}`;
}

function taken({ name, origin }: InstallRequest, why: string): CellError {
  return new CellError(
    "ALREADY_EXISTS",
    `installing ${name}: ${why}. Nothing was replaced. To give it another name: ` +
      `cell registry install ${origin.authority}/${origin.service} --as NAME`,
  );
}
