import { CellError, orElse } from "../../base/mod.ts";
import { CAPSID_DEFAULTS } from "../../host/sandbox/mod.ts";
import { type BuiltPackage, packageManifest } from "../../package/mod.ts";
import type { ServiceGuards } from "../../service/agent_api/mod.ts";
import { unknownGuardsWarning } from "../consequences/mod.ts";
import { type Context, report } from "../model/mod.ts";
import { deployedPackage } from "./deployed_package.ts";

/** Finds the guards (access list and sandbox) that a source without a cell.toml inherits from the previous release. */
export class InheritedGuards {
  /** The hashes of the deployed packages whose access list and sandbox could not be read. */
  readonly #unread: string[] = [];

  constructor(private readonly context: Context) {}

  /** Returns the access list and sandbox of the service's current release. */
  async of(service: string): Promise<ServiceGuards> {
    const guards = await this.#read(service) ?? {};
    const hasSettings = guards.capsid !== undefined && !Bun.deepEquals(guards.capsid, CAPSID_DEFAULTS);
    const tables = [...guards.allow ? ["[cell.access]"] : [], ...hasSettings ? ["[cell.capsid]"] : []];
    if (tables.length > 0) {
      const text = `${service} has no cell.toml, and keeps ${tables.join(" and ")} of the release before`;
      report(this.context, "guards-kept", service, text);
    }
    return guards;
  }

  /**
   * Throws FAILED_PRECONDITION if the current release's access list and sandbox could not be read, since the new
   * release would lose them. Does not throw if the deploy brings the same package again or is forced.
   */
  assertKept({ service, sha256 }: BuiltPackage, isForced: boolean): void {
    if (this.#unread.every((unread) => unread === sha256)) return;
    if (isForced) return report(this.context, "guards-unknown", service, unknownGuardsWarning(service));
    const advice =
      "Put a cell.toml beside the source, with these tables or without them. --force deploys it without them";
    throw new CellError("FAILED_PRECONDITION", `${unknownGuardsWarning(service)}. ${advice}`);
  }

  /**
   * Returns the service's access list and sandbox, or undefined if it is not deployed from source files.
   * If the agent cannot report them, they are read from a local copy of the package.
   */
  async #read(service: string): Promise<ServiceGuards | undefined> {
    const { agent } = this.context;
    const known = await agent.guards(service);
    if (known) return known;
    const sha256 = await deployedPackage(agent, service);
    if (sha256 === undefined) return undefined;
    const origins = await agent.origins();
    if (origins.some(({ name, origin }) => name === service && origin !== null)) return undefined;
    const manifest = orElse(() => packageManifest(sha256), undefined);
    if (manifest === undefined) this.#unread.push(sha256);
    const { allow, capsid } = manifest ?? {};
    return { ...allow && { allow }, ...capsid && { capsid } };
  }
}
