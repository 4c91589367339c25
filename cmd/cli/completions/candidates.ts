import type { ServiceStatus } from "../../../lib/service/agent_api/mod.ts";
import type { AgentClient } from "../../../lib/service/agent_client/mod.ts";
import { counted, Deadline, SECOND } from "../../../lib/base/mod.ts";
import { assignableNames, readNames } from "../../../lib/schema/json/mod.ts";
import { describeMethod, type Method, type Schema } from "../../../lib/schema/mod.ts";
import type { StoreClient } from "../../../lib/store/client/mod.ts";
import { type CommandEntry, commandsOf, type Operand } from "../commands.ts";
import { TOPICS } from "../help.ts";
import { MEMBERS_SUBCOMMANDS } from "../../cluster/members_subcommands.ts";
import { withoutProxyMethods } from "../../../lib/service/proxy_protocol/mod.ts";
import type { AnyCommand, Program } from "../../command/command.ts";
import { withStageOption } from "../../options/stage_option.ts";

/** The timeout of a lookup during tab completion. Candidates that take longer are omitted. */
const ANSWER_TIMEOUT_MS = 3 * SECOND;

const TOKEN_ACTIONS = ["create", "ls", "revoke"];

const KEEP_CANDIDATES: Candidate[] = [
  { value: "every-node", about: "one on each node" },
  { value: "exactly-one", about: "never two at a time" },
];

/** The maximum number of store keys to offer. */
const KEYS_MAX = 100;

/** One suggestion of tab completion. */
export interface Candidate {
  value: string;
  about?: string | undefined;
}

/** The suggestions for the word at the cursor. */
export interface Completion {
  candidates: Candidate[];
  /** Whether the shell should also offer file names. */
  files: boolean;
}

/** The candidates for the first word, apart from the commands. */
const OTHERS: readonly Candidate[] = [{ value: "help", about: "show help" }, ...plain(["--help", "--version"])];

const AGENT: Candidate = { value: "nucleus", about: "the agent" };

/** The line up to the cursor, as far as the candidates of an operand depend on it. */
interface Typed {
  readonly operands: readonly string[];
  /** The word at the cursor. */
  readonly word: string;
  readonly program: Program;
}

/** Finds the candidates for each kind of operand. A subcommand's name is no operand of the command. */
const OPERAND_CANDIDATES: Record<Exclude<Operand, "action">, (typed: Typed) => Candidate[] | Promise<Candidate[]>> = {
  file: () => [],
  word: () => [],
  source: ({ program }) => program.roles.map(aboutCommand),
  reference: serviceCandidates,
  service: serviceCandidates,
  deployed: deployedCandidates,
  kept: keptCandidates,
  supervised: async () => [...await deployedCandidates(), AGENT],
  count: ({ operands }) => countCandidates(operands[0]),
  method: async ({ operands }) => methodCandidates(await schemaOf(operands[0])),
  argument: async ({ operands, word }) => argumentCandidates(await schemaOf(operands[0]), operands, word),
  shell: () => plain(["bash", "zsh", "fish"]),
  placed: placedCandidates,
  discovered: discoveredCandidates,
  "token action": () => plain(TOKEN_ACTIONS),
  token: ({ operands }) => operands[0] === "revoke" ? tokenCandidates() : [],
  "members action": () => [...MEMBERS_SUBCOMMANDS],
  "members operand": ({ operands }) => membersOperandCandidates(operands[0]),
  node: nodeCandidates,
  key: ({ program, word }) => keyCandidates(program, word),
  member: ({ program }) => memberCandidates(program),
  event: eventCandidates,
};

/** The kinds of operands that may be a file. */
const FILE_OPERANDS: readonly Operand[] = ["file", "reference", "source"];

/** Returns the completions of the last word, given the words before it. The candidates are not filtered by prefix. */
export async function complete(words: readonly string[], program: Program): Promise<Completion> {
  const commands = commandsOf(program);
  const [name, ...rest] = words;
  if (name === undefined || rest.length === 0) return only([...commands.map(aboutCommand), ...OTHERS]);
  if (name === "help") {
    if (rest.length === 2 && rest[0] === "guide") return only(await guideCandidates());
    return only(rest.length === 1 ? [...commands.map(aboutCommand), ...plain(TOPICS)] : []);
  }
  const entry = commands.find((candidate) => candidate.name === name);
  if (entry === undefined) return only([]);
  const word = rest.at(-1) ?? "";
  const command = withStageOption(name, (await entry.load()).command(program));
  const action = command.commands.find((each) => rest.length > 1 && each.name() === rest[0]);
  const { options, operands, choices, valueOf } = parseWords(action ?? command, rest.slice(action ? 1 : 0, -1));
  if (choices !== undefined) return only(plain(choices));
  if (rest.at(-2) === "--stage") return only(await stageCandidates());
  if (valueOf === "node") return only(await nodeCandidates());
  if (valueOf === "count|mode") return only(KEEP_CANDIDATES);
  if (valueOf === "label=value") return only(await labelCandidates());
  if (valueOf === "release") return only(await releaseCandidates(operands[0]));
  if (valueOf !== undefined) return { candidates: [], files: valueOf === "folder" || valueOf === "file" };
  if (word.startsWith("-") && word !== "-") return only(options);
  const allowed = action?.registeredArguments[operands.length]?.argChoices;
  if (allowed !== undefined) return only(plain(allowed));
  const kinds = action === undefined ? entry.operands ?? [] : operandsOf(action);
  const kind = kinds[operands.length] ?? (entry.operandsRepeat ? kinds.at(-1) : undefined);
  if (kind === "action") return only(command.commands.map(aboutAction));
  if (kind === undefined) return only(options);
  const files = FILE_OPERANDS.includes(kind) || (kind === "members operand" && operands[0] === "recovery");
  return { candidates: await OPERAND_CANDIDATES[kind]({ operands, word, program }), files };
}

/** Offers the candidates, and no file names. */
function only(candidates: Candidate[]): Completion {
  return { candidates, files: false };
}

/** Returns a candidate without a description for each distinct value. */
function plain(values: readonly string[]): Candidate[] {
  return [...new Set(values)].map((value) => ({ value }));
}

function aboutCommand({ name, summary }: Pick<CommandEntry, "name" | "summary">): Candidate {
  return { value: name, about: summary };
}

function aboutAction(action: AnyCommand): Candidate {
  return { value: action.name(), about: action.summary() };
}

/** Derives the kinds of a subcommand's operands from their names in its help. */
function operandsOf({ registeredArguments }: AnyCommand): Operand[] {
  return registeredArguments.map((argument): Operand => {
    const name = argument.name();
    if (name === "service") return "deployed";
    return name === "key" || name === "prefix" ? "key" : name === "file" || name === "member" ? name : "word";
  });
}

/** Parses the words before the cursor. Returns the operands, and the last option if it still needs a value. */
function parseWords(command: AnyCommand, words: readonly string[]) {
  const flags = command.options.flatMap((option) =>
    [option.long, option.short].flatMap((flag) => (flag ? [{ flag, option }] : []))
  );
  const operands: string[] = [];
  let wanting: AnyCommand["options"][number] | undefined;
  for (const word of words) {
    if (wanting !== undefined) wanting = undefined;
    else if (word.startsWith("-") && word !== "-") {
      const option = flags.find(({ flag }) => flag === word)?.option;
      if (option?.required) wanting = option;
    } else operands.push(word);
  }
  const valueOf = wanting === undefined ? undefined : /<(.*)>/.exec(wanting.flags)?.[1] ?? "";
  const options = command.options.flatMap((
    { long, description },
  ) => (long ? [{ value: long, about: description }] : []));
  return {
    options: [...options, { value: "--help", about: "show help" }],
    operands,
    choices: wanting?.argChoices,
    valueOf,
  };
}

/** Returns the services that run or are deployed on this node, and those that run on other nodes. */
async function serviceCandidates(): Promise<Candidate[]> {
  const { servedNames } = await import("./lazy_served_names.ts");
  const [deployed, anywhere] = await Promise.all([deployedServices(), ask((agent) => agent.services())]);
  const elsewhere = (anywhere ?? []).map((value): Candidate => ({ value, about: "on another node" }));
  const all = [...plain(servedNames()), ...deployed.map(aboutDeployed), ...elsewhere];
  return [...Map.groupBy(all, ({ value }) => value).values()].map(([first]) => first!);
}

/** Returns everything that has logs: the services deployed here, the agent, and the services of other nodes. */
async function placedCandidates(): Promise<Candidate[]> {
  const here = [...await deployedCandidates(), AGENT];
  const found = await ask((agent) => Promise.all([agent.cluster(), agent.discover()]));
  if (found === undefined) return here;
  const [{ nodeId }, instances] = found;
  const elsewhere = instances.filter((instance) => instance.nodeId !== nodeId);
  return [...here, ...plain(elsewhere.map(({ node, service }) => `${node}/${service}`))];
}

async function discoveredCandidates(): Promise<Candidate[]> {
  const instances = await ask((agent) => agent.discover()) ?? [];
  return [...Map.groupBy(instances, ({ service }) => service)].map(([value, { length }]) => ({
    value,
    about: counted(length, "instance"),
  }));
}

/** Completes the operand of a subcommand of `cell members`. */
async function membersOperandCandidates(action: string | undefined): Promise<Candidate[]> {
  if (action === "recovery" || action === "holders") return [];
  if (action !== "demote") return await nodeCandidates();
  return (await ask((agent) => agent.holders()) ?? []).map(({ name }) => ({ value: name }));
}

async function guideCandidates(): Promise<Candidate[]> {
  const { guidePages } = await import("../../guide/pages.ts");
  return guidePages().map(({ topic, title }) => ({ value: topic, about: title }));
}

async function eventCandidates(): Promise<Candidate[]> {
  const { readParties } = await import("../../../lib/service/mod.ts");
  const parties = readParties(await ask((agent) => agent.eventParties()) ?? []);
  const names = parties.flatMap(({ handles }) => Object.values(handles).map(({ on }) => on));
  return plain(names);
}

async function nodeCandidates(): Promise<Candidate[]> {
  const members = await ask((agent) => agent.members()) ?? [];
  return members.map(({ name, state, isSelf }) => ({ value: name, about: isSelf ? "this node" : state }));
}

async function tokenCandidates(): Promise<Candidate[]> {
  const tokens = await ask((agent) => agent.tokens()) ?? [];
  return tokens.map(({ id, usesLeft }) => ({ value: id, about: `${counted(usesLeft, "use")} left` }));
}

/** Services of this node, and those that the cluster has on any node. */
async function deployedCandidates(): Promise<Candidate[]> {
  const [here, kept] = await Promise.all([deployedServices(), keptCandidates()]);
  return [...here.filter(({ name }) => !kept.some(({ value }) => value === name)).map(aboutDeployed), ...kept];
}

async function keptCandidates(): Promise<Candidate[]> {
  const services = (await ask((agent) => agent.fleet()))?.services ?? [];
  return services.map(({ name, up, wanted }) => ({ value: name, about: `${up} of ${wanted} up` }));
}

async function stageCandidates(): Promise<Candidate[]> {
  const services = (await ask((agent) => agent.fleet()))?.services ?? [];
  return plain(services.flatMap(({ stage }) => stage ?? []));
}

async function labelCandidates(): Promise<Candidate[]> {
  const nodes = (await ask((agent) => agent.fleet()))?.nodes ?? [];
  const labels = nodes.flatMap(({ labels }) => Object.entries(labels).map(([key, value]) => `${key}=${value}`));
  return plain(labels.sort());
}

async function releaseCandidates(service = ""): Promise<Candidate[]> {
  const kept = await ask((agent) => agent.kept(service));
  return (kept?.releases ?? []).filter(({ number }) => number !== kept?.release)
    .map(({ number, createdAt }) => ({ value: String(number), about: createdAt.toISOString() }));
}

/** Returns likely replica counts for `cell scale`: zero, the current count, one less, one more, and double. */
async function countCandidates(name: string | undefined): Promise<Candidate[]> {
  const service = (await deployedServices()).find((candidate) => candidate.name === name);
  if (service === undefined) return [];
  const { replicas } = service;
  const counts = new Set([0, replicas - 1, replicas, replicas + 1, 2 * replicas].filter((count) => count >= 0));
  return [...counts].sort((a, b) => a - b)
    .map((count) => ({ value: String(count), about: count === replicas ? "as it is" : undefined }));
}

function aboutDeployed({ name, state, replicas }: ServiceStatus): Candidate {
  return { value: name, about: `${state}, ${replicas} wanted` };
}

/** Returns the services deployed on this node, or none if no agent answers in time. */
async function deployedServices(): Promise<ServiceStatus[]> {
  return (await ask((agent) => agent.status()))?.services ?? [];
}

/** Queries the agent. Returns undefined if no agent answers in time. */
async function ask<T>(question: (agent: AgentClient) => Promise<T>): Promise<T | undefined> {
  const { connectToAgent } = await import("../../../lib/service/agent_client/mod.ts");
  return await askInTime(() => connectToAgent({ timeoutMs: ANSWER_TIMEOUT_MS }), question);
}

/** Connects and asks. Any failure or delay gives undefined, since an error would garble the line being typed. */
async function askInTime<Client extends AsyncDisposable, T>(
  connect: () => Promise<Client>,
  question: (client: Client) => Promise<T>,
): Promise<T | undefined> {
  try {
    const deadline = new Deadline(ANSWER_TIMEOUT_MS);
    await using client = await deadline.within(connect(), "connecting");
    return await deadline.within(question(client), "asking");
  } catch {
    return undefined;
  }
}

/** Returns up to KEYS_MAX store keys that begin with `word`, by a stale read from the nearest member. */
async function keyCandidates(program: Program, word: string): Promise<Candidate[]> {
  const range = { prefix: word, limit: KEYS_MAX, keys_only: true, consistency: "stale" } as const;
  return (await askStore(program, (store) => store.range(range)))?.items.map(({ key }) => ({ value: key })) ?? [];
}

async function memberCandidates(program: Program): Promise<Candidate[]> {
  const members = await askStore(program, (store) => store.ask("members")) ?? [];
  return members.map(({ member, role, node }) => ({ value: member, about: `${role} on ${node ?? "an unknown node"}` }));
}

/** Queries the store. Returns undefined if no store answers in time. */
async function askStore<T>(program: Program, question: (store: StoreClient) => Promise<T>): Promise<T | undefined> {
  const { openStore } = await import("../../store/kv/open_store.ts");
  return await askInTime(() => openStore(program), question);
}

async function schemaOf(name = ""): Promise<Schema | undefined> {
  const { connectService } = await import("../../../lib/service/mod.ts");
  return await askInTime(() => connectService(name), async (service) => withoutProxyMethods(await service.schema()));
}

function methodCandidates(schema: Schema | undefined): Candidate[] {
  return Object.entries(schema?.methods ?? {}).map(([value, method]) => ({ value, about: firstLine(value, method) }));
}

function firstLine(name: string, method: Method): string {
  return (method.doc ?? describeMethod(name, method)).split("\n")[0] ?? "";
}

/** Returns `name=` for each argument of the method that is not given yet. After a dot, returns the nested fields. */
function argumentCandidates(schema: Schema | undefined, operands: readonly string[], word: string): Candidate[] {
  const [, methodName = "", ...words] = operands;
  const method = schema !== undefined && Object.hasOwn(schema.methods, methodName)
    ? schema.methods[methodName]
    : undefined;
  if (schema === undefined || method === undefined) return [];
  const namesOf = (text: string) => readNames(text, method, schema.types);
  const given = new Set(words.map((text) => namesOf(text).path.join(".")));
  const { path: names, rest } = namesOf(word);
  const path = /^:?=/.test(rest) ? names.slice(0, -1) : names;
  return assignableNames(method, path, schema.types)
    .map(({ name, values }) => ({ key: [...path, name].join("."), values }))
    .filter(({ key }) => !given.has(key))
    .flatMap(({ key, values }) =>
      word.startsWith(`${key}=`) ? values.map((value) => ({ value: `${key}=${value}` })) : [{ value: `${key}=` }]
    );
}
