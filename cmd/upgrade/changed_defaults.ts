/** The changes of this version for which a running cluster may need a step. `CHANGELOG.md` has all changes and their steps. */
import { nameList } from "../../lib/base/mod.ts";
import { type AgentClient, answeringMembers, askNodes, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { ROLES } from "../roles.ts";
import { checkAdoption } from "./adoption.ts";
import { STATUS_MS_MAX } from "./through_agent.ts";

/** The first version that has all of `CHANGES`. */
const SINCE = "0.5.0";

interface Change {
  /** Returns the names of what the change concerns on one node. `services` are the node's, with its roles. */
  concerns(agent: AgentClient, services: string[], node: string): Promise<string[]>;
  /** Says what changes for `names`, and what to do. */
  describe(names: string): string;
}

const CHANGES: readonly Change[] = [{
  concerns: (_, services, node) => Promise.resolve(services.includes("gateway") ? [node] : []),
  describe: (nodes) =>
    `the gateway on ${nodes} wants a token on loopback too. Published sites need none. Give its other clients one ` +
    "from cell gateway token create, and open the dashboard with cell dashboard",
}, {
  concerns: servicesWithViewOfMachine,
  describe: (services) =>
    `${services}: from its next deploy on, a service sees only its own files. List other paths that it needs as ` +
    "read or write in [cell.capsid]",
}, {
  concerns: async (agent, services) =>
    (await agent.look(services, 0)).filter(({ port, findings }) => port !== undefined || findings.length > 0)
      .map(({ service }) => service),
  describe: (services) =>
    `${services}: a deploy asks before it discards an image's files that look like data. With volumes, it keeps a ` +
    "registry's image until the image line changes, or you add --pull",
}, {
  concerns: async (agent) => (await agent.publicPorts()).map(({ service }) => service),
  describe: (services) =>
    `${services}: visitors of a public port do not arrive from 127.0.0.1. For a program that is no image, run ` +
    "cell setup again on its nodes, or its visitors are refused",
}, {
  concerns: async (agent) =>
    (await agent.sites()).filter(({ methods }) => methods !== null).map(({ service }) => service),
  describe: (services) =>
    `${services}: visitors cannot call handlers or scheduled methods, and read only the errors that are a CellError`,
}, {
  concerns: async (agent) =>
    (await agent.ownedData()).filter(({ unprotectedCount }) => unprotectedCount > 0).map(({ service }) => service),
  describe: (services) =>
    `${services}: [cell.data] copies files that change in place, and calls fail while a file is mapped for writing. ` +
    "cell data names the files: close a mapped one before answering, or exclude it",
}, {
  concerns: async (agent) =>
    (await agent.fleet()).services.filter(({ holders, copies, waitsFor, keep }) =>
      holders.length === 1 && holders[0]!.hasData && !copies && !waitsFor && keep !== "every-node"
    ).map(({ name }) => name),
  describe: (services) =>
    `${services}: while the node with its files is down, a service waits, even with replace_after. Add [cell.data], ` +
    "or list the files that may be lost in [cell] disposable",
}, {
  concerns: async (agent) =>
    (await agent.eventsStatus()).handlers.filter(({ dead }) => dead > 0).map(({ handler }) => handler),
  describe: (handlers) =>
    `${handlers}: dead letters stay until you retry or drop them, and fail cell health --all. See cell events dead`,
}];

/** Returns a line for each change that concerns a node of an earlier version, if any. Throws like `checkAdoption`. */
export async function changedDefaults(): Promise<string[]> {
  await using own = await connectToAgent({ timeoutMs: STATUS_MS_MAX });
  const earlier = answeringMembers(await own.members()).filter(({ version }) =>
    Bun.semver.satisfies(version, `<${SINCE}`)
  );
  if (earlier.length === 0) return [];
  const answers = await askNodes(earlier, async (agent, { name }) => {
    const services = (await agent.status()).services.map(({ name }) => name);
    return await Promise.all(CHANGES.map((change) => change.concerns(agent, services, name)));
  }, STATUS_MS_MAX);
  const lines = CHANGES.flatMap((change, index) => {
    const names = new Set(answers.flatMap(({ value }) => value?.[index] ?? []));
    return names.size === 0 ? [] : [change.describe(nameList([...names].sort()))];
  });
  const unknown = answers.flatMap(({ member, error }) =>
    error ? [`${member.name} was not checked: ${error.message}`] : []
  );
  return [
    ...await checkAdoption(earlier),
    ...lines,
    ...unknown,
    "scripts: a deploy that removes a protection needs --yes, --env keeps the other variables, and more failures " +
    "end with an exit code other than 0",
  ];
}

/** Returns the services that see the machine's files. A sleeping one has no sandbox to ask, so its settings decide. */
async function servicesWithViewOfMachine(agent: AgentClient, services: string[]): Promise<string[]> {
  const confined = (await agent.sandboxes()).filter(({ view }) => view === "own")
    .map(({ instance }) => instance.split("@")[0]);
  const others = services.filter((name) => !confined.includes(name) && !ROLES.some((role) => role.name === name));
  const guards = await Promise.all(others.map((name) => agent.guards(name)));
  return others.filter((_, index) => guards[index]?.capsid === undefined);
}
