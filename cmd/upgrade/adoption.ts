/** Checks that the cluster can adopt the services that nodes of 0.4.0 have as their own, and waits until it has. */
import { CellError, nameList, PINNED_NODES_MAX, pollWithin, SECOND } from "../../lib/base/mod.ts";
import { OLD_SPECIES_MAX } from "../../lib/fleet/core/mod.ts";
import type { DeployPreview, Member } from "../../lib/service/agent_api/mod.ts";
import { type AgentClient, answeringMembers, askNodes, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { lineOf } from "../../lib/service/findings/mod.ts";
import { STATUS_MS_MAX } from "./through_agent.ts";

/** Prints a checksum of each named variable. No method of an agent compares values, and none may leave its node. */
const SCRIPT = 'PATH=$PATH:/usr/bin:/bin; printenv >/dev/null && for name; do printenv "$name" | cksum; done';

/** A service that a node has as its own. `packages` are those of its species, the newest last. */
type Deployment = { readonly service: string; readonly member: Member; readonly packages: string[] };

/** Returns what the adoption changes. Throws FAILED_PRECONDITION if a service of `members` cannot be adopted. */
export async function checkAdoption(members: readonly Member[]): Promise<string[]> {
  const all = await deploymentsOn(members);
  const obstacles = all.filter(({ packages }) => packages.length > OLD_SPECIES_MAX + 1).map(({ service, member }) =>
    `${service} has too many species. End one: cell rm ${service} --species SPECIES --on ${member.name}`
  );
  const shared = [...Map.groupBy(all, ({ service }) => service)].filter(([, ones]) => ones.length > 1);
  const change = "a deploy, a rollback and a secret reach all nodes of a service, also with --on";
  const changes = shared.length === 0 ? [] : [`${nameList(shared.map(([service]) => service))}: ${change}`];
  for (const [service, ones] of shared) {
    if (ones.length > PINNED_NODES_MAX) obstacles.push(`${service} has too many nodes. Deploy it with --keep COUNT`);
    const compare = (what: string, cure: string, valueOf: (one: Deployment, index: number) => unknown): void => {
      const groups = [...Map.groupBy(ones, valueOf).values()].map((on) => nameList(on.map((one) => one.member.name)));
      if (groups[1]) obstacles.push(`${service} has ${what} on ${groups.join(" than on ")}: cell ${cure} --on NODE`);
    };
    compare("other code", "deploy SOURCE", ({ packages }) => packages.join());
    const nodes = ones.map(({ member }) => member);
    const sums = await askNodes(nodes, (agent, node) => checksums(agent, ones[nodes.indexOf(node)]!), STATUS_MS_MAX);
    const failure = sums.find(({ error }) => error)?.error;
    if (failure) changes.push(`${service}: its variables and secrets cannot be compared yet: ${failure.message}`);
    for (const key of new Set(failure ? [] : sums.flatMap(({ value }) => [...value!.keys()]))) {
      const cure = key.startsWith("secret") ? key.replace(" ", ` set ${service} `) : "deploy SOURCE --env-file FILE";
      compare(`another ${key}`, cure, (_, index) => sums[index]!.value!.get(key));
    }
  }
  if (obstacles.length === 0) return changes;
  const advice = "Make the nodes agree, or take a service off one: cell rm SERVICE --on NODE. Nothing was changed";
  const lines = ["upgrading: the cluster cannot adopt all services.", ...obstacles.map((one) => `- ${one}`), advice];
  throw new CellError("FAILED_PRECONDITION", lines.join("\n"));
}

/** Waits until the cluster has adopted the services of the upgraded nodes. Returns why it has not; nothing if it has. */
export async function untilAdopted(timeoutMs: number): Promise<string[]> {
  await using agent = await connectToAgent({ timeoutMs: STATUS_MS_MAX });
  const nodes = answeringMembers(await agent.members()).filter((one) => Bun.semver.satisfies(one.version, ">=0.5.0"));
  const left = await pollWithin(timeoutMs, () => deploymentsOn(nodes), (all) => !all[0], { intervalMs: SECOND / 2 });
  if (left.length === 0) return [];
  const findings = (await askNodes(nodes, (there) => there.findings())).flatMap(({ value }) => value ?? []);
  const reasons = new Set(findings.filter(({ code }) => code === "not-adopted").map(lineOf));
  return [`not adopted: ${nameList(left.map(({ service, member }) => `${service} on ${member.name}`))}`, ...reasons];
}

async function deploymentsOn(members: readonly Member[]): Promise<Deployment[]> {
  const answers = await askNodes(
    members,
    async (agent, member) =>
      await Promise.all((await agent.status()).services.map(async ({ name: service, releases }) => {
        const packages = releases.filter(({ role }) => role === "active").map((one) => one.package);
        // A package from a registry has no guards, and stays its node's own.
        if ((await agent.releases(service)).length === 0 || await agent.guards(service) === null) return [];
        // So does a role. Only its node can tell, because this machine may lack the package.
        const one = { service, member, packages };
        return (await previewOf(agent, one).catch(() => undefined))?.role === undefined ? [one] : [];
      })),
    STATUS_MS_MAX,
  );
  return answers.flatMap(({ value }) => value?.flat() ?? []);
}

/** Returns what a deploy of the same package without variables would change. */
function previewOf(agent: AgentClient, { service, packages }: Deployment): Promise<DeployPreview> {
  return agent.previewDeploy({ service, package: packages.at(-1)!, mode: "deploy", env: {}, force: true });
}

/** Returns a checksum for each "variable NAME" and "secret NAME". Throws for an image without a shell. */
async function checksums(agent: AgentClient, deployment: Deployment): Promise<Map<string, string>> {
  const { service } = deployment;
  const preview = await previewOf(agent, deployment);
  const keys = preview.changes.flatMap(({ key }) => key.startsWith("env.") ? key.replace("env.", "variable ") : [])
    .concat((await agent.secrets(service)).map(({ name }) => `secret ${name}`));
  const command = ["/bin/sh", "-c", SCRIPT, "sh", ...keys.map((key) => key.split(" ")[1]!)];
  const events = keys[0] ? await Array.fromAsync(agent.exec({ service, command }, (async function* () {})())) : [];
  const lines = Buffer.concat(events.flatMap((one) => one.kind === "stdout" ? [one.bytes] : [])).toString().split("\n");
  if (lines.length <= keys.length) throw new CellError("FAILED_PRECONDITION", "it lacks sh, printenv or cksum");
  return new Map(keys.map((key, index) => [key, lines[index]!]));
}
