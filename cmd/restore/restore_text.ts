import type { PlannedService, RestorePlan } from "../../lib/backup/cluster/restore/mod.ts";
import { nameList } from "../../lib/base/mod.ts";
import { shellText } from "../../lib/schema/json/mod.ts";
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
export function planLines({ place, node, timeMs, services, uncovered }: RestorePlan): string[] {
  const width = Math.max(0, ...services.map(({ name }) => name.length));
  return [
    `${place} has the node ${node}. Its settings, code and secrets are of ${localTime(new Date(timeMs))}.`,
    ...services.map((service) => `  ${service.name.padEnd(width)}  ${dataText(service)}`),
    ...uncovered.map((what) => `The backup lacks ${what}.`),
  ];
}

/** Says what the user agrees to. */
export function consequenceLines({ node, members }: RestorePlan, replaced: readonly string[]): string[] {
  return [
    ...replaced.length === 0
      ? []
      : [`It replaces ${nameList(replaced)} here. All present files move to replaced-TIME/ in the home.`],
    `This machine becomes ${node}, and takes the backup over. The old machine must stay off.`,
    ...members.length === 0 ? [] : [
      `Only ${node} is restored. Data and exactly-one services wait for ${
        nameList(members)
      }, which may have newer writes.`,
    ],
  ];
}

/** Lists the steps that are left to the user. */
export function stepsLeft(
  { node, members, hosts, services, storeSnapshot }: RestorePlan,
  outcomes: readonly ServiceOutcome[],
): string[] {
  const waiting = services.filter(({ name }) => outcomes.some((one) => one.name === name && one.state === "waits"));
  const lacking = services.filter(({ hasData, dataAtMs }) => hasData && dataAtMs === null && members.length === 0);
  const recover = storeSnapshot === null
    ? "cell consensus recover"
    : `cell consensus recover ${shellText(storeSnapshot)}`;
  const hasLostSteps = waiting.length > 0 || (storeSnapshot !== null && members.length > 0);
  const ifLost = [recover, ...waiting.flatMap(takeoverCommands)];
  return [
    ...hosts.length === 0 ? [] : [
      `If the machine's address has changed, point the DNS records of ${
        nameList(hosts)
      } at it. Open its ports 80 and 443.`,
    ],
    ...members.length === 0 ? [] : [
      `If ${node} has a new address, tell a member behind NAT: cell setup THIS_HOST --join MEMBER_HOST`,
    ],
    ...waiting.filter(({ hasData }) => hasData).map(({ name }) =>
      `If ${name} still waits while all members run, give it the most recent copy: cell data takeover ${name}`
    ),
    ...hasLostSteps ? [`Only if ${nameList(members)} will never return: ${ifLost.join("; ")}`] : [],
    ...storeSnapshot !== null && members.length === 0 ? [`To bring the store's keys back: ${recover}`] : [],
    ...lacking.map(({ name }) => `${name} has no data. To start it empty: cell data takeover ${name}`),
    ...services.filter(({ isRemoved }) => isRemoved).map(({ name }) =>
      `${name} was removed, and its files are back. If you deploy it again, run: cell data takeover ${name}`
    ),
    "Add your CI's ssh key to this machine again, if it deploys.",
  ];
}

/** One line for each service. */
export function outcomeLines(outcomes: readonly ServiceOutcome[]): string[] {
  const verbs = { up: "is up", stopped: "is stopped, as it was", waits: "waits", down: "is not up" };
  return outcomes.map(({ name, state, reason }) => `${name} ${verbs[state]}${reason === null ? "" : `: ${reason}`}`);
}

function dataText({ dataAtMs, isDownloaded, place, warning }: PlannedService): string {
  if (dataAtMs === null) return warning ?? "no data";
  const source = place === null ? "" : `, from ${place}`;
  const left = isDownloaded ? "" : "; it stays in the backup, since this node had no copy";
  return `data of ${localTime(new Date(dataAtMs))}${source}${left}${warning === null ? "" : `; ${warning}`}`;
}

/** The commands that start a service's data without the other members. A restore also resumes its own backup. */
function takeoverCommands({ name, hasData, dataAtMs, isDownloaded, place }: PlannedService): string[] {
  if (!hasData) return [];
  const at = dataAtMs === null ? "" : ` --at ${new Date(dataAtMs).toISOString()}`;
  return [`cell data takeover ${name}`, ...isDownloaded && place === null ? [] : [`cell data restore ${name}${at}`]];
}
