import { ROLE_QUERIES, rowOf } from "../../lib/agent/rights/mod.ts";
import { CellError } from "../../lib/base/mod.ts";
import { NUCLEUS } from "../../lib/host/home/mod.ts";
import { packageManifest, readArchive, roleOf } from "../../lib/package/mod.ts";
import type { AgentMethods, DeployRequest, SessionAction } from "../../lib/service/agent_api/mod.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import type { RunRequest } from "../remote/protocol.ts";
import { isStageRemoval } from "../remote/stage_removal.ts";
import type { SessionLimit } from "./session_limit.ts";

/** An argument that names a service. */
type Subject = string | DeployRequest;

/** The limit of `cell ssh-server --deploy-only`. The column `deployOnly` of the agent's table says what it may call. */
export class DeployOnly implements SessionLimit {
  constructor(private readonly roles: readonly string[]) {}

  leavesToClient(command: string): boolean {
    return command === "logs";
  }

  assertAllowed(action: SessionAction): void {
    if (action.kind === "other") throw refusal(action.what);
    if (action.kind !== "call" || ROLE_QUERIES.get(action.service) === action.method) return;
    throw refusal(`calling ${action.service}.${action.method}`);
  }

  /** Returns the error for a method of the agent that the key may not call, or undefined if it is allowed. */
  agentRefusal(method: string): CellError | undefined {
    return rowOf(method)?.deployOnly === undefined ? refusal(`calling ${NUCLEUS}.${method}`) : undefined;
  }

  assertCommand({ words }: Pick<RunRequest, "words">): void {
    if (!isStageRemoval(words)) throw refusal(`this cell ${words[0]}`);
  }

  /** Returns wrappers that check the arguments of the restricted methods of `agent`. */
  checkedMethods(agent: AgentMethods): Pick<AgentMethods, "storePackage" | "storePackageChanges" | "buildImage"> {
    const assertNoRole = (subject: Subject): Promise<void> => this.#assertNoRole(agent, subject);
    const checked = Object.entries(agent).flatMap(([method, call]) => {
      const row = rowOf(method);
      return row?.deployOnly !== "no role" ? [] : [[method, async (...args: unknown[]) => {
        const request = args.find((arg) => arg instanceof Object && "package" in arg) as DeployRequest | undefined;
        for (const subject of [request ?? row.on!(...args)].flat()) await assertNoRole(subject);
        return await call(...args);
      }]];
    });
    return {
      ...Object.fromEntries(checked),
      // A build can read the secrets of its service.
      async *buildImage(order) {
        await assertNoRole(order.service);
        yield* agent.buildImage(order);
      },
      // Store a package for another node on this node too, because the check for built-in roles reads its manifest
      // here.
      async storePackage(sha256, archive) {
        await using own = await connectToAgent();
        await own.storePackage(sha256, archive);
        await agent.storePackage(sha256, readArchive(sha256));
      },
      async storePackageChanges(sha256, base, archive) {
        await using own = await connectToAgent();
        await own.storePackageChanges(sha256, base, archive);
        await agent.storePackage(sha256, readArchive(sha256));
      },
    };
  }

  async #assertNoRole(agent: AgentMethods, subject: Subject): Promise<void> {
    const service = typeof subject === "string" ? subject : subject.service;
    const isRole = [NUCLEUS, ...this.roles].includes(service) ||
      (typeof subject !== "string" && await bringsRole(agent, subject));
    if (isRole) throw refusal(`changing the role ${service}`);
  }
}

/**
 * Whether a deploy's package runs a role. Throws if this node cannot inspect the package, unless the service already
 * runs it.
 */
async function bringsRole(agent: AgentMethods, { service, package: sha256 }: DeployRequest): Promise<boolean> {
  const releases = (await agent.status()).services.find(({ name }) => name === service)?.releases ?? [];
  if (!releases.some((release) => release.package === sha256)) packageManifest(sha256);
  return roleOf(sha256) !== undefined;
}

function refusal(what: string): CellError {
  return new CellError("PERMISSION_DENIED", `this ssh key may only deploy services: ${what} is not allowed`);
}
