import { CellError, formatSize, SECOND, sum } from "../../base/mod.ts";
import { LENT_SERVICES_MAX, type LentLimits, lentShares } from "../../host/sandbox/mod.ts";
import { packageBytes, packageManifest, roleOf } from "../../package/mod.ts";
import type { PublishedRelease } from "../../registry/mod.ts";
import type { LentService, Origin, ScaledDeployRequest } from "../../service/agent_api/mod.ts";
import { lentName } from "./lent_name.ts";
import { whyNotLent } from "./why_not_lent.ts";

/** An idle instance holds memory that the pool's other services may need, and waking takes a fraction of a second. */
const IDLE_MS = 30 * SECOND;
/** An instance divides when it uses this part of a core, or of the lent CPU if that is less. */
const CPU_TARGET = 0.6;

/** A lent service that is deployed on this node. */
export interface DeployedLent extends Pick<LentService, "state" | "instances"> {
  readonly name: string;
  /** The package and the origin of its newest release. */
  readonly package: string;
  readonly origin: Origin & { readonly lent: LentLimits };
  /** The packages that the node keeps for it, which include those of earlier releases. */
  readonly packages: readonly string[];
}

/** The operations of the node agent on lent services. */
export interface LendingNode {
  deployed(): DeployedLent[];
  /** Deploys a release without starting it. A service that runs is swapped. */
  deploy(request: ScaledDeployRequest & { readonly origin: Origin }): Promise<void>;
  /** Kills a service's instances, and removes it with its logs. */
  remove(name: string): Promise<void>;
  /** Removes those of these packages that no service needs. */
  discard(packages: readonly string[]): Promise<void>;
}

/**
 * Deploys an open release, whose package is stored, as a stranger's code. Returns its name on this node, under which it
 * sleeps until it is called. All services with the same `limits.pool` share the limits.
 * Throws FAILED_PRECONDITION with the reason if the release cannot be lent.
 */
export async function runLent(node: LendingNode, release: PublishedRelease, limits: LentLimits): Promise<string> {
  const { authority, service, package: sha256 } = release;
  const name = lentName(limits.pool, service);
  const shares = lentShares(limits);
  const why = release.open === undefined || release.withdrawal !== undefined
    ? "it is not open"
    : roleOf(sha256) !== undefined
    ? "it claims to be a role of cell"
    : whyNotLent(packageManifest(sha256));
  if (why !== undefined) throw refusal(why);

  const pool = node.deployed().filter(({ origin }) => origin.lent.pool === limits.pool);
  const before = pool.find((one) => one.name === name);
  const others = pool.filter((one) => one !== before);
  if (others.length >= LENT_SERVICES_MAX) throw refusal(`${LENT_SERVICES_MAX} services of its author are lent already`);
  const needed = [sha256, ...others.flatMap(({ packages }) => packages)];
  if (await bytesOf(needed) > shares.packageBytes) {
    throw refusal(`its package does not fit into the ${formatSize(shares.packageBytes)} that --disk has for packages`);
  }
  if (before !== undefined && await bytesOf([...needed, ...before.packages]) > shares.packageBytes) {
    // The node keeps the packages of earlier releases for as long as the service exists.
    await node.remove(name);
    await node.discard(before.packages.filter((one) => one !== sha256));
  }

  const cpuTarget = CPU_TARGET * Math.min(1, limits.cpuShare);
  await node.deploy({
    service: name,
    package: sha256,
    mode: "deploy",
    force: true,
    replicas: 0,
    minReplicas: 0,
    maxReplicas: Math.min(shares.instances, Math.ceil(limits.cpuShare / cpuTarget)),
    idleMs: IDLE_MS,
    scaling: { cpuTarget, cooldownMs: IDLE_MS },
    origin: { authority, service, release: release.release, aliases: { [service]: name }, lent: limits },
  });
  return name;
}

async function bytesOf(packages: readonly string[]): Promise<number> {
  return sum(await Promise.all([...new Set(packages)].map(packageBytes)));
}

function refusal(why: string): CellError {
  return new CellError("FAILED_PRECONDITION", why);
}
