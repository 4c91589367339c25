import { CellError, orElse } from "../../base/mod.ts";
import { parseInstanceId } from "../../host/home/mod.ts";
import { storedSandboxes } from "../../host/sandbox/mod.ts";
import type { OpenResolver, Sampler } from "../../open/mod.ts";
import type { PublicKey } from "../../registry/mod.ts";
import { packageManifest } from "../../package/mod.ts";
import { currentCall } from "../../rpc/mod.ts";
import type { OpenCallApi, OpenService } from "../../service/agent_api/mod.ts";
import { isSandboxed, keyedName, originOf, parseOpenName } from "../../service/mod.ts";
import type { DeployedServices } from "../deployed/mod.ts";
import { isStopped } from "../supervisor/mod.ts";

/** Resolves the names of the open network for this machine's processes. The first name loads `lib/open`. */
export class CallAdapter implements Pick<OpenCallApi, "resolveOpen" | "dropHost"> {
  #resolver: OpenResolver | undefined;

  constructor(private readonly deployed: DeployedServices, private readonly log: (line: string) => void) {}

  async resolveOpen(name: string, isUrgent: boolean): Promise<OpenService> {
    const { author, service } = await this.#admitted(name);
    const { OpenResolver } = await import("../../open/mod.ts");
    this.#resolver ??= new OpenResolver(this.log);
    return await this.#resolver.resolve(author, service, isUrgent, await this.#samplerOf(author, service));
  }

  async dropHost(name: string, sha256: string, key: string, address: string): Promise<void> {
    const { author, service } = await this.#admitted(name);
    // A sample that ran during a swap proves nothing.
    if ((await this.#samplerOf(author, service))?.package !== sha256) return;
    const [{ dropHost }, { authorityOf }] = await Promise.all([
      import("../../open/mod.ts"),
      import("../../registry/mod.ts"),
    ]);
    dropHost(author, service, authorityOf(key), address);
    this.log(`warn: ${name}: the host ${key} at ${address} is dropped, because its answer differed from a sample`);
  }

  /** Parses a name. Throws unless the caller may reach that service. */
  async #admitted(name: string): Promise<{ author: PublicKey; service: string }> {
    const peer = currentCall()?.peer;
    const sandbox = peer?.kind === "process" && isSandboxed(peer) ? { service: originOf(peer)?.service() } : undefined;
    // A lookup in the DHT would carry the name, and so any data, out of a sandbox without a network.
    if (sandbox !== undefined && !hasNetwork(sandbox.service)) {
      throw new CellError("PERMISSION_DENIED", `looking for ${name}: the caller's sandbox has no network`);
    }
    const written = parseOpenName(name);
    if (written === undefined) {
      throw new CellError("INVALID_ARGUMENT", "looking for a service: expected AUTHOR/SERVICE");
    }
    const keyed = keyedName(written);
    const { author, service } = parseOpenName(keyed)!;
    const { knownAuthors } = await import("../../registry/mod.ts");
    // Otherwise a sandbox could fill this machine's disk with the packages of authors that it makes up.
    const isTrusted = (): boolean => knownAuthors().some(({ authority }) => authority === author);
    if (sandbox !== undefined && !this.#imports(sandbox.service!, keyed) && !isTrusted()) {
      const advice = `Import it as "cell:${keyed}", or run: cell registry trust NAME ${author}`;
      throw new CellError("PERMISSION_DENIED", `looking for ${name}: its author is not trusted here. ${advice}`);
    }
    return { author, service };
  }

  async #samplerOf(author: PublicKey, service: string): Promise<Sampler | undefined> {
    const { samplerNameOf } = await import("../../open/mod.ts");
    const localService = samplerNameOf(author, service);
    const stored = localService === undefined ? undefined : this.deployed.get(localService);
    if (stored === undefined || isStopped(stored) || stored.releases.some(({ role }) => role === "candidate")) {
      return undefined;
    }
    return { localService: stored.name, package: stored.releases.at(-1)!.package };
  }

  #imports(service: string, keyed: string): boolean {
    return (this.deployed.get(service)?.releases ?? []).some((release) =>
      Object.values(orElse(() => packageManifest(release.package).openImports, undefined) ?? {}).includes(keyed)
    );
  }
}

/** Whether all running sandboxes of a service have the whole network. The kernel reveals only a process's service. */
function hasNetwork(service: string | undefined): boolean {
  const plans = storedSandboxes().filter(({ plan }) => parseInstanceId(plan.instance)?.service === service);
  return plans.length > 0 && plans.every(({ plan }) => plan.network === "all");
}
