import {
  isMissing,
  lacksData,
  type PlannedFolder,
  type PlannedService,
  type RestorePlan,
} from "../../lib/backup/cluster/restore/mod.ts";
import { nameList, shellText } from "../../lib/base/mod.ts";
import { localTime } from "../options/time.ts";

/** A restored service, after the command has waited for it. */
export interface ServiceOutcome {
  readonly name: string;
  /** A service "waits" if it depends on other members. */
  readonly state: "up" | "stopped" | "waits" | "down";
  /** Why it is not up. */
  readonly reason: string | null;
}

/** Says what a restore brings back, and from when. */
export function planLines({ place, node, timeMs, services, events = [], uncovered }: RestorePlan): string[] {
  const width = Math.max(0, ...services.map(({ name }) => name.length));
  return [
    `${place} has the node ${node}. Its settings, code and secrets are of ${localTime(new Date(timeMs))}.`,
    ...services.flatMap((service) => [
      `  ${service.name.padEnd(width)}  ${dataText(service)}${service.place === null ? "" : `, from ${service.place}`}`,
      ...(service.hostFolders ?? []).map((folder) =>
        `  ${"".padEnd(width)}  ${folder.path}: ${
          folder.isPresent ? "it has files here, and stays as it is" : dataText(folder)
        }`
      ),
    ]),
    ...events.map((folder) => `  the events of ${folder.node}: ${dataText(folder)}`),
    ...uncovered.map((what) => `The backup lacks ${what}.`),
  ];
}

/** Says what the user agrees to. */
export function consequenceLines({ node, members, endedAccess }: RestorePlan, replaced: readonly string[]): string[] {
  return [
    ...replaced.length === 0
      ? []
      : [`It replaces ${nameList(replaced)} here. All present files move to replaced-TIME/ in the home.`],
    `This machine becomes ${node}, and takes the backup over. The old machine must stay off.`,
    ...members.length === 0 ? [] : [
      `Only ${node} is restored. Replicated data and the services of other nodes wait for ${
        nameList(members)
      }, which may have newer writes.`,
    ],
    ...endedAccess === undefined ? [] : [
      `The access of ${nameList(endedAccess.names)} would come back, which the backup's newest state does not show. ` +
      (endedAccess.comesBack ? "It does, because of --with-access." : "It is left out, unless you add --with-access."),
    ],
  ];
}

/** The arguments of the commands with which the restored node goes on without the other members, in their order. */
export function commandsIfLost(
  { members, storeSnapshot, hasStore }: RestorePlan,
  waiting: readonly PlannedService[],
): string[][] {
  return [
    // A removal first would let the cluster start a service with its own choice of nodes.
    ...waiting.filter((service) => !lacksData(service)).map(({ name }) => ["data", "takeover", name]),
    ...members.map((member) => ["members", "remove", member]),
    ...hasStore ? [["consensus", "recover", ...storeSnapshot === null ? [] : [storeSnapshot]]] : [],
  ];
}

/** Lists the steps that are left to the user. */
export function stepsLeft(plan: RestorePlan, outcomes: readonly ServiceOutcome[]): string[] {
  const { place, node, members, hosts, services, events = [], storeSnapshot, writeProblem, endedAccess } = plan;
  const waiting = services.filter(({ name }) => outcomes.some((one) => one.name === name && one.state === "waits"));
  // The data of a stopped service has to come to this node too.
  const stopped = services.filter(({ name }) => outcomes.some((one) => one.name === name && one.state === "stopped"));
  const ifLost = sequenceText(commandsIfLost(plan, members.length === 0 ? [] : [...waiting, ...stopped]));
  return [
    ...hosts.length === 0 ? [] : [
      `If the machine's address has changed, point the DNS records of ${
        nameList(hosts)
      } at it. Open its ports 80 and 443.`,
    ],
    ...members.length === 0 ? [] : [
      `If ${node} has a new address, tell a member behind NAT: cell setup THIS_HOST --join MEMBER_HOST`,
      ...waiting.filter((service) => service.hasData && !lacksData(service)).map(({ name }) =>
        `If ${name} still waits while all members run, give it the most recent copy: cell data takeover ${name}`
      ),
      ...events.filter(({ dataAtMs }) => dataAtMs !== null).map(({ node: other }) =>
        `The events of ${other} wait here. They become those of ${node} if you remove ${other}`
      ),
      `Only if ${nameList(members)} will never return: ${ifLost}`,
    ],
    ...storeSnapshot !== null && members.length === 0 ? [`To bring the store's keys back: ${ifLost}`] : [],
    ...services.flatMap(dataSteps),
    ...writeProblem === undefined ? [] : [
      `Nothing is backed up, because this node cannot write the place (${writeProblem}). Once it can, run with the ` +
      `place's present key as CELL_BACKUP_KEY: ${commandText("backup", "--to", place)}`,
    ],
    ...members.length > 0 && place.startsWith("s3://")
      ? [`The backup has no deputy now. To let it go on while ${node} is away: cell backup --deputy NODE`]
      : [],
    ...endedAccess?.comesBack === false
      ? [`The access of ${nameList(endedAccess.names)} was left out. To give it again: cell access add`]
      : [],
    "Add your CI's ssh key to this machine again, if it deploys.",
  ];
}

/** One line for each folder whose newest state is damaged, and that has an intact earlier one. */
export function earlierStateLines(plan: RestorePlan): string[] {
  return allFolders(plan).filter(({ isDamaged, dataAtMs }) => isDamaged && dataAtMs !== null)
    .map(({ what, dataAtMs }) =>
      `The backup of ${what} is damaged. Its newest intact state is of ${localTime(new Date(dataAtMs!))}.`
    );
}

/** One line for each folder that is missing, incomplete or older than the backup. */
export function lossLines(plan: RestorePlan): string[] {
  return allFolders(plan).filter(({ warning }) => warning !== null)
    .map((folder) => `${folder.what}: ${dataText(folder)}`);
}

/** One line for each service. */
export function outcomeLines(outcomes: readonly ServiceOutcome[]): string[] {
  const verbs = { up: "is up", stopped: "is stopped, as it was", waits: "waits", down: "is not up" };
  return outcomes.map(({ name, state, reason }) => `${name} ${verbs[state]}${reason === null ? "" : `: ${reason}`}`);
}

/** The last line of a drill. */
export function drillSummary(outcomes: readonly ServiceOutcome[]): string {
  const count = (wanted: ServiceOutcome["state"]): number => outcomes.filter(({ state }) => state === wanted).length;
  const stopped = count("stopped");
  const rest = stopped === 0 ? "" : `, and ${stopped} stayed stopped`;
  return `drill: ${count("up")} of ${
    outcomes.length - stopped
  } services came up healthy${rest}. The place was only read`;
}

function dataText({ dataAtMs, warning }: PlannedFolder): string {
  if (dataAtMs === null) return warning ?? "no data";
  return `data of ${localTime(new Date(dataAtMs))}${warning === null ? "" : `; ${warning}`}`;
}

function allFolders({ services, events = [] }: RestorePlan): (PlannedFolder & { what: string })[] {
  return [...services.flatMap(namedFolders), ...events.map((one) => ({ ...one, what: `the events of ${one.node}` }))];
}

/** The folders of a service, apart from the host folders that stay. */
function namedFolders(service: PlannedService): (PlannedFolder & { what: string })[] {
  const { name, hostFolders = [], otherFolders = [] } = service;
  return [
    { ...service, what: name },
    ...hostFolders.filter(({ isPresent }) => !isPresent).map((folder) => ({
      ...folder,
      what: `${folder.path} of ${name}`,
    })),
    ...otherFolders.map((folder) => ({ ...folder, what: `${name} on ${folder.node}` })),
  ];
}

function dataSteps(service: PlannedService): string[] {
  const { name, hasData, isRemoved, hostFolders = [], otherFolders = [] } = service;
  const takeover = `cell data takeover ${name}`;
  return [
    ...hostFolders.filter((folder) => isMissing(folder) && !folder.isPresent).map(({ source, path }) =>
      `To fill ${path}, with the key as CELL_BACKUP_KEY: ${commandText("data", "pull", source, path)}`
    ),
    // The backup goes on with the files that are here, so only the time leads to the former ones.
    ...hostFolders.filter(({ isPresent, dataAtMs }) => isPresent && dataAtMs !== null).map((
      { source, path, dataAtMs },
    ) =>
      `${path} has files here, and was not restored. To get those of the backup, with the key as CELL_BACKUP_KEY: ${
        commandText("data", "pull", source, "NEW_FOLDER", "--at", new Date(dataAtMs!).toISOString())
      }`
    ),
    ...lacksData(service) ? [`${name} waits for its data. To start it with the files that it has: ${takeover}`] : [],
    ...otherFolders.filter((folder) => !isMissing(folder)).map(({ node, source }) =>
      `${name} had other files on ${node}. To get them, with the key as CELL_BACKUP_KEY: ${
        commandText("data", "pull", source, "NEW_FOLDER")
      }`
    ),
    ...isRemoved
      ? [`${name} was removed, and its files are back.${hasData ? ` If you deploy it again, run: ${takeover}` : ""}`]
      : [],
  ];
}

function commandText(...words: string[]): string {
  return ["cell", ...words.map((word) => shellText(word))].join(" ");
}

/**
 * A line for the shell that ends at the first command that fails. A takeover asks, and fails without a terminal. The
 * removal after it cannot be undone, and must not run then.
 */
function sequenceText(commands: readonly string[][]): string {
  const line = commands.map((words) => commandText(...words)).join("; ");
  return commands.length > 1 ? `(set -e; ${line};)` : line;
}
