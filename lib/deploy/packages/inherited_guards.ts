import { CellError, orElse, toCellError } from "../../base/mod.ts";
import { CAPSID_DEFAULTS } from "../../host/sandbox/mod.ts";
import { type BuiltPackage, packageManifest } from "../../package/mod.ts";
import type { ServiceGuards } from "../../service/agent_api/mod.ts";
import { type AgentClient, connectToAgent } from "../../service/agent_client/mod.ts";
import { unknownGuardsWarning } from "../consequences/mod.ts";
import { type Context, report } from "../model/mod.ts";
import { deployedPackage } from "./deployed_package.ts";

/** Finds the guards (access list and sandbox) that a source without a cell.toml inherits from the previous release. */
export class InheritedGuards {
  /** The hashes of the deployed packages whose access list and sandbox could not be read. */
  readonly #unread: string[] = [];

  /** With `asksOthers`, a service that is not on this node is looked up on the other nodes. */
  constructor(private readonly context: Context, private readonly asksOthers: boolean) {}

  /**
   * Returns the access list and sandbox of the service's current release. Throws if a node that has the service does
   * not answer.
   */
  async of(service: string): Promise<ServiceGuards> {
    const guards = await this.#on(this.context.agent, service) ??
      (this.asksOthers ? await this.#elsewhere(service) : {});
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
   * Returns the service's access list and sandbox on one node, or undefined if it is not deployed there from source
   * files. If the agent cannot report them, they are read from a local copy of the package.
   */
  async #on(agent: AgentClient, service: string): Promise<ServiceGuards | undefined> {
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

  /**
   * Collects the service's `[cell.access]` and `[cell.capsid]` tables from other nodes. Each table comes from the first
   * node that has it.
   */
  async #elsewhere(service: string): Promise<ServiceGuards> {
    let guards: ServiceGuards = {};
    for (const node of (await this.context.agent.whereabouts(service)).deployedOn) {
      try {
        await using other = await connectToAgent({ node });
        guards = { ...await this.#on(other, service), ...guards };
      } catch (cause) {
        const { code, message } = toCellError(cause);
        const why =
          `${service} has no cell.toml, and ${node} does not report its [cell.access] and [cell.capsid]: ${message}`;
        // A node that refuses this node's commands will refuse the deploy too.
        if (code === "PERMISSION_DENIED") report(this.context, "guards-unknown", service, why);
        else throw new CellError(code, why, { cause });
      }
    }
    return guards;
  }
}
