/**
 * Creates releases that reuse another release's code, for a rollback or a change of secrets. Only for a node's own
 * services.
 */
import type { KeepAnswer } from "../../service/agent_api/mod.ts";
import { isScaling } from "../../service/scaling_rules/mod.ts";
import { CellError, notStartedError } from "../../base/mod.ts";
import { withStricterTokens } from "../../gateway/settings/mod.ts";
import { roleOf } from "../../package/mod.ts";
import { assertRulesFit } from "../autoscaler/mod.ts";
import { OBSERVE_MS_DEFAULT, unknownServiceError } from "../deployed/mod.ts";
import { remembered, type RememberedRelease, type StoredService } from "../../state/mod.ts";
import { isStopped } from "../supervisor/mod.ts";
import { codeOf, refuseTaken } from "./deploy_release.ts";
import type { LocalServices } from "./local_services.ts";
import { protectedPackage } from "./protected_package.ts";
import type { SecretValues } from "./sealed_port.ts";
import { assertSingle } from "./single_instance.ts";
import { waitForSecretsTrial, waitForTrial } from "./trial_wait.ts";

const KEEPS_TOKENS = "the gateway keeps asking for tokens, because a rollback removes no protection. " +
  "To turn them off, deploy it with --no-tokens";

/** The releases that a service runs, the newest first, and then those that they have replaced. */
export function historyOf(service: StoredService): RememberedRelease[] {
  return [...service.releases.toReversed().map((one) => remembered(service, one)), ...service.earlier.replaced ?? []];
}

/**
 * Brings back an earlier release with today's secrets, and with today's protections unless `isExact`. Throws NOT_FOUND,
 * and as a deploy of its package does.
 */
export function rollBack(
  local: LocalServices,
  name: string,
  to: number | undefined,
  isExact = false,
): Promise<KeepAnswer> {
  return local.withLock(name, async () => {
    await waitForSecretsTrial(local.supervisor, name);
    const service = find(local, name);
    const found = earlierRelease(service, to);
    const isRunning = service.releases.every(({ role }) => role === "active") &&
      service.releases.some(({ number }) => number === found.number);
    if (isRunning) return unchanged(name, found);
    const { earlier, warnings } = isExact ? { earlier: found, warnings: [] } : await protectedRelease(service, found);
    const request = { service: name, package: earlier.package, mode: "swap" } as const;
    const { schema, isSingle } = await codeOf({ ...request, service: earlier.marks.origin?.service ?? name });
    await local.roles.assertFits(request, service);
    if (isSingle) assertSingle(`rolling ${name} back`, { ...service, rules: earlier.rules });
    await local.sites.assertFree(name, earlier.package, earlier.marks.origin);
    assertRulesFit(earlier.rules, { schema, maxReplicas: service.maxReplicas });
    const sealed = await local.sealed.withVariables(name, service.releases.at(-1)!.marks.sealed, earlier.marks.sealed);
    const answer = await repeat(local, name, earlier, sealed, 0);
    return { ...answer, warnings: [...warnings, ...answer.warnings] };
  });
}

/** Gives an earlier release the stricter protections of the releases that it replaces. Throws like `protectedPackage`. */
export async function protectedRelease(
  { releases }: StoredService,
  earlier: RememberedRelease,
): Promise<{ earlier: RememberedRelease; warnings: string[] }> {
  // The author's signature covers an installed package, so its protections cannot change. The command asks instead.
  if (earlier.marks.origin !== undefined) return { earlier, warnings: [] };
  const isOfLine = releases.some(({ role, species }) => role === "active" && species === earlier.species);
  const replaced = releases.filter(({ role, species }) =>
    !isOfLine || role === "candidate" || species === earlier.species
  );
  const { package: sha256, warnings } = await protectedPackage(earlier.package, replaced.map((one) => one.package));
  const predatesSandbox = replaced.every(({ marks }) => marks.predatesSandbox)
    ? earlier.marks.predatesSandbox
    : undefined;
  const env = roleOf(sha256) === "gateway" ? withStricterTokens(earlier.env, releases.at(-1)!.env) : undefined;
  if (env !== undefined) warnings.push(KEEPS_TOKENS);
  const marks = { ...earlier.marks, predatesSandbox };
  return { earlier: { ...earlier, package: sha256, env: env ?? earlier.env, marks }, warnings };
}

/** Starts a trial of the running code with changed secrets. Throws like `SealedPort.withSecrets` and `waitForTrial`. */
export function changeSecrets(local: LocalServices, name: string, secrets: SecretValues): Promise<KeepAnswer> {
  return local.withLock(name, async () => {
    await waitForTrial(local.supervisor, name);
    const service = find(local, name);
    if (service.releases.length > 1) {
      throw new CellError(
        "FAILED_PRECONDITION",
        `changing the secrets of ${name}: several species run side by side, and a release replaces only one. ` +
          `End the others first: cell rm ${name} --species SPECIES`,
      );
    }
    const current = historyOf(service)[0]!;
    const sealed = await local.sealed.withSecrets(name, current.marks.sealed, secrets);
    if (sealed === current.marks.sealed) return unchanged(name, current);
    return await repeat(local, name, current, sealed, OBSERVE_MS_DEFAULT);
  });
}

/** The release with the number `to`, or else the one before the newest. Throws NOT_FOUND with the numbers that there are. */
export function earlierRelease(service: StoredService, to: number | undefined): RememberedRelease {
  const history = historyOf(service);
  const [newest, ...older] = history;
  // If several API versions (species) run side by side, roll back only within the newest release's species.
  const isBeside = service.releases.filter(({ role, parallel }) => role === "active" || parallel).length > 1;
  const found = to === undefined
    ? older.find(({ species }) => !isBeside || species === newest!.species)
    : history.find(({ number }) => number === to) ?? history.find(({ marks }) => marks.again === to);
  if (found !== undefined) return found;
  const missing = to === undefined
    ? `no release before the one that runs, with other code or variables${isBeside ? " and the same types" : ""}`
    : `no release ${to}`;
  const numbers = history.map((one) => one.number).join(", ");
  const known = `${history.length === 1 ? "only release" : "the releases"} ${numbers}`;
  const advice = `The node remembers ${known}. See cell history ${service.name}`;
  throw notStartedError("NOT_FOUND", `rolling ${service.name} back: there is ${missing}. ${advice}`);
}

/** Deploys a remembered release again. A stopped service stays stopped, and gets the release without a trial. */
async function repeat(
  local: LocalServices,
  name: string,
  { number: again, package: sha256, species, env, marks, rules, swap }: RememberedRelease,
  sealed: string | undefined,
  observeMs: number,
): Promise<KeepAnswer> {
  const { store, supervisor } = local;
  const service = find(local, name);
  refuseTaken(name);
  const { origin, predatesSandbox, isLeased } = marks;
  const due = marks.beforeRelease && { beforeRelease: "due" as const };
  const code = { package: sha256, species, env, marks: { origin, predatesSandbox, isLeased, sealed, again, ...due } };
  const warnings = supervisor.sandboxes?.choose(code)?.warnings.map((line) => `${name}: ${line}`) ?? [];
  const release = store.atomically(() => {
    const number = store.addCandidate(name, { ...code, parallel: false, observeMs });
    store.configureTrial(name, { rules, swap, fixedAfter: isScaling(rules) ? service.fixedAfter : undefined });
    if (isStopped(service)) store.promote(name, number);
    return number;
  });
  supervisor.reload(name);
  local.prune();
  await local.announce();
  return { service: name, release, id: String(release), species, action: "swapping", again, warnings };
}

function unchanged(service: string, { number, species, marks }: RememberedRelease): KeepAnswer {
  const again = marks.again ?? null;
  return { service, release: number, id: String(number), species, action: "unchanged", again, warnings: [] };
}

function find(local: LocalServices, name: string): StoredService {
  const { deployed } = local.supervisor;
  local.assertOpen(`changing ${name}`);
  const service = deployed.get(name);
  if (service === undefined) throw unknownServiceError(`changing ${name}: `, name, deployed);
  return service;
}
