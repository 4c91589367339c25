import { CellError } from "../../lib/base/mod.ts";
import { NUCLEUS } from "../../lib/host/home/mod.ts";
import { packageManifest, readArchive, roleOf } from "../../lib/package/mod.ts";
import type { AgentMethods, DeployRequest, SecretHolder } from "../../lib/service/agent_api/mod.ts";
import { connectToAgent } from "../../lib/service/agent_client/mod.ts";
import type { RunRequest } from "../remote/protocol.ts";
import { isStageRemoval } from "../remote/stage_removal.ts";

type AgentMethod = keyof AgentMethods;
/** An argument that names a service. */
type Subject = string | DeployRequest | SecretHolder;

/**
 * The agent's methods that a deploy-only ssh key may call with any arguments, because they change no service. `secrets`
 * returns only names.
 */
// deno-fmt-ignore
const QUERIES: readonly AgentMethod[] = [
  "status", "findings",
  "instances", "cluster", "members", "discover", "services", "speciesSchema", "capacity", "unfitFor", "machine",
  "fleet", "kept", "whereabouts", "keptFailure", "releases", "origins", "guards", "secrets", "scaling", "sandboxWarnings",
  "follow", "followKept", "gap", "endsForPort", "portNews", "logs", "readings", "dataStatus", "schemaChanges",
  "offerNews",
  "sites", "publicNode", "renewCertificate", "eventParties", "eventsStatus", "delayedStatus", "schedules",
  "publicPorts", "retryPort", "secretsLostWith", "retainedSecrets", "look", "visitSite",
  "nodeExposures", "appMembers", "packagedApps", "serviceImports", "lockApp", "packageFiles", "latestPackage",
  "packageFilePages",
  "packageImports", "packageImages",
  "waitingApp", "tryBackup", "resolveImage", "downloadImage", "pullImage", "blobOffset", "storeBlob", "imageNodes",
  "builder",
];

/**
 * The agent's methods that change a service, which their first argument names or requests to deploy. A deploy-only ssh
 * key may call them, except on a built-in role.
 */
// deno-fmt-ignore
const CHANGES = [
  "previewDeploy", "previewKeep", "previewRollback", "deploy", "deployCanary", "deployScaled", "keep", "rollback",
  "undoRelease", "remove", "setSecrets", "setWaitingApp", "attributeRelease", "retainSecrets", "runMisfits",
  "acceptRunMisfits",
] as const satisfies readonly AgentMethod[];

/**
 * The agent's methods whose last argument names one or more services of an application. A deploy-only ssh key may call
 * them, except on a built-in role.
 */
const APP_CHANGES = [
  "beginAppStep",
  "finishAppDeploy",
  "cancelAppDeploy",
  "restoreAppMember",
  "findSecrets",
  "provideSecrets",
] as const;

/** All methods that a deploy-only ssh key may call, by service. */
const ALLOWED: ReadonlyMap<string, readonly string[]> = new Map([
  [NUCLEUS, [...QUERIES, ...CHANGES, ...APP_CHANGES, "storePackage", "storePackageChanges", "buildImage", "tunnel"]],
  ["gateway", ["status"]],
  ["consensus", ["members"]],
]);

const SESSION_METHODS = ["heartbeat", "find", "connect", "hasEvents", "foundStore", "run", "signal", "resize"];

/** The allow-list of `cell ssh-server --deploy-only`. A method or command that a later version adds is refused. */
export class DeployOnly {
  constructor(private readonly roles: readonly string[]) {}

  /** Returns the error for a session method that a deploy-only key may not call, or undefined if it is allowed. */
  sessionRefusal(method: string): CellError | undefined {
    return SESSION_METHODS.includes(method) ? undefined : refusal(method);
  }

  /**
   * Returns the error for a service or agent method that a deploy-only key may not call, or undefined if it is allowed.
   */
  callRefusal(service: string, method: string): CellError | undefined {
    return ALLOWED.get(service)?.includes(method) ? undefined : refusal(`calling ${service}.${method}`);
  }

  /** Throws PERMISSION_DENIED for every command but the removal of a stage. */
  assertCommand({ words }: Pick<RunRequest, "words">): void {
    if (!isStageRemoval(words)) throw refusal(`this cell ${words[0]}`);
  }

  /** Returns wrappers that check the arguments of the restricted methods of `agent`. */
  checkedMethods(agent: AgentMethods): Pick<AgentMethods, "storePackage" | "storePackageChanges" | "buildImage"> {
    const assertNoRole = (subject: Subject): Promise<void> => this.#assertNoRole(agent, subject);
    const check = (method: AgentMethod, index: number) => [method, async (...args: unknown[]) => {
      for (const subject of [args.at(index)].flat()) await assertNoRole(subject as Subject);
      return await Reflect.apply(agent[method], agent, args);
    }];
    const checked = [...CHANGES.map((method) => check(method, 0)), ...APP_CHANGES.map((method) => check(method, -1))];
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
      (typeof subject !== "string" && "package" in subject && await bringsRole(agent, subject));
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
