import { Argument } from "@commander-js/extra-typings";
import { findMember, type Member, shortNodeId } from "../../lib/service/agent_api/mod.ts";
import { answerOrWarning, connectToAgent } from "../../lib/service/agent_client/mod.ts";
import { orElse, SECOND, UsageError } from "../../lib/base/mod.ts";
import { type AnyCommand, createCommand, type Program } from "../command/command.ts";
import { keptOrWarn } from "../data/kept_or_warn.ts";
import { networkNotes } from "../observe/network_status_notes.ts";
import { stdoutStyle, type Style } from "../terminal/color.ts";
import { formatDuration, parseDuration } from "../options/duration.ts";
import { stayingEvents } from "../events/departing_node.ts";
import { MEMBERS_SUBCOMMANDS } from "./members_subcommands.ts";
import { pollValues } from "./agent_watch_loops.ts";
import { styleState } from "../terminal/state_color.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { type ItemColumn, itemTable } from "../terminal/table.ts";
import { stdoutWidth } from "../terminal/tty.ts";
import { warn } from "../terminal/warn.ts";
import { watchFrames } from "../terminal/live_redraw.ts";
import { lostFilesWarnings } from "../../lib/deploy/consequences/mod.ts";
import { locationText } from "../terminal/location_text.ts";

const COLUMNS: readonly ItemColumn<Member>[] = [
  { title: "NAME", align: "left", cell: markedName },
  { title: "ID", align: "left", leftOut: 2, cell: ({ id }) => shortNodeId(id) },
  { title: "STATE", align: "left", cell: ({ state }, style) => styleState(state, style) },
  { title: "ADDRESS", align: "left", leftOut: 5, cell: ({ address }) => address || "-" },
  { title: "REGION", align: "left", leftOut: 4, cell: locationText },
  { title: "VERSION", align: "left", leftOut: 1, cell: ({ version }) => version },
  { title: "INSTANCES", align: "right", leftOut: 6, cell: ({ instances }) => String(instances) },
  { title: "SINCE", align: "right", leftOut: 3, cell: ({ sinceMs }) => formatDuration(sinceMs) },
];

/**
 * How long `cell members promote` waits by default for a node that is off.
 */
const WAIT_MS = 30 * SECOND;

const WHICH_NODE = "which node? `cell members` lists them";
const MISSING = {
  remove: WHICH_NODE,
  promote: WHICH_NODE,
  demote: "which authority? `cell members holders` lists them",
  recovery: "which file is the key to be written to? - prints it",
};

type Action = typeof MEMBERS_SUBCOMMANDS[number]["value"];

interface MembersOptions {
  watch?: true | undefined;
  json?: true | undefined;
  recovery?: string | undefined;
  wait?: number | undefined;
}

/** `cell members` */
export function command(program: Program): AnyCommand {
  return createCommand("members", {
    description: "List the nodes of the cluster as this node sees them, remove a node, " +
      "or choose the authorities: the keys that admit, remove and renew nodes.",
    examples: [
      ["cell members", "* is this node, + is an authority"],
      ["cell members --watch", "live"],
      ["cell members --json | jq -r '.[].name'", "only the names"],
      ["cell members remove pi-kitchen", "lost or stolen: cut it off"],
      ["cell members promote vps", "vps admits nodes, too"],
      ["cell members demote vps", "take its key back"],
      ["cell members recovery key", "make an offline key; - prints it"],
      ["cell members remove pi --recovery key", "outvote a stolen authority"],
      ["cell members holders", "who promoted whom; open votes"],
    ],
    notes: "A silent node is suspect at first, and failed if no other node reaches it.\n" +
      "SINCE: how long in its state. REGION has the zone after a slash. A node that\n" +
      "was removed can join again only with a new token.\n\n" +
      "An authority is demoted by itself, by its direct or indirect promoter, or by\n" +
      "a majority of authorities that run the same command within a day. Other nodes\n" +
      "pass the command to an authority that lists them among its managers.",
  })
    .addArgument(new Argument("[action]", "what to do").choices(MEMBERS_SUBCOMMANDS.map(({ value }) => value)))
    .argument("[node]", "its name or id; for recovery, the new file")
    .option("-w, --watch", "keep showing changes")
    .option("--json", "print an array of objects; with --watch one line for each change")
    .option("--recovery <file>", "sign with this recovery key; - reads it from stdin")
    .option("--wait <duration>", "promote: for a node that is restarting (default: 30s)", parseDuration)
    .action(async (action, node, options) => {
      const { watch, json } = options;
      assertFits(action, node, options);
      if (action === "remove") return await remove(program, node!, options.recovery);
      if (action !== undefined) return await act(action, node!, options);
      await using agent = await connectToAgent();
      if (watch) {
        const values = pollValues(() => agent.members());
        return await watchFrames({ values, lines: memberLines, changeKey, asJson: json === true });
      }
      const members = await agent.members();
      if (json) return await printJson(members);
      await printLines(memberLines(members, stdoutWidth(), stdoutStyle()));
      const notes = networkNotes(await agent.status());
      if (notes.length === 0 && members.length === 1) notes.push(aloneAdvice(members[0]!));
      for (const note of notes) say(note);
    });
}

function aloneAdvice({ isAuthority }: Member): string {
  return isAuthority
    ? "no other node; `cell token create` lets one join"
    : "no other node is seen from here; `cell join` comes back to the cluster, `cell join TOKEN` goes into another";
}

/** Throws UsageError if an operand or option is missing, or does not apply to the subcommand. */
function assertFits(action: Action | undefined, node: string | undefined, options: MembersOptions): void {
  const { watch, json, recovery, wait } = options;
  if (wait !== undefined && action !== "promote" && action !== "recovery") {
    throw new UsageError("--wait belongs to cell members promote and recovery");
  }
  if (action === undefined || action === "holders") {
    if (recovery !== undefined) throw new UsageError("--recovery belongs to remove, promote, demote and recovery");
    if (action === "holders" && (node ?? watch) !== undefined) {
      throw new UsageError("cell members holders takes neither a node nor --watch");
    }
  } else if (node === undefined || node === "") throw new UsageError(MISSING[action]);
  else if (watch ?? json) {
    throw new UsageError(`cell members ${action} prints no list: it has neither --watch nor --json`);
  }
}

async function act(
  action: Exclude<Action, "remove">,
  operand: string,
  { json, recovery, wait }: MembersOptions,
): Promise<void> {
  const { demote, listAuthorities, makeRecoveryKey, promote } = await import("./members_authorities.ts");
  if (action === "holders") return await listAuthorities(json === true);
  await { promote, demote, recovery: makeRecoveryKey }[action](operand, { recovery, waitMs: wait ?? WAIT_MS });
}

async function remove(program: Program, node: string, recovery: string | undefined): Promise<void> {
  const key = recovery === undefined
    ? undefined
    : await (await import("../options/recovery_key_file.ts")).readRecoveryFile(recovery);
  await using agent = await connectToAgent();
  const warningsFor = await (await import("../store/consensus/member_loss_warnings.ts")).lossWarnings(program);
  const kept = await keptOrWarn(agent);
  // Ask about the node's stored events first, because a removed node no longer answers. The node may be missing from
  // the member list: the removal also finds nodes that gossip has forgotten.
  const members = await agent.members();
  const listed = orElse(() => findMember(members, node), undefined);
  const events = listed && await stayingEvents(agent, listed.name, listed.id);
  const backup = await answerOrWarning("which node writes the backup", agent.clusterBackup(), (line) => warn([line]));
  const { name, id, isAuthority } =
    await (key === undefined ? agent.removeMember(node) : agent.removeWithKey(node, key));
  say(
    `node ${name} (${shortNodeId(id)}) is removed: the other nodes disconnect it and refuse it from now on`,
  );
  const services = listed?.state === "alive" ? "its services keep running there; " : "";
  say(`${services}it can join again with a new token`);
  if (isAuthority) {
    say("its key is no longer an authority. The authorities that it promoted stay: check cell members holders");
  }
  warn([...warningsFor({ id }), ...lostFilesWarnings(kept, id), ...events ?? await stayingEvents(agent, name, id)]);
  if (backup?.node === name) {
    warn([`${name} wrote the cluster's backup, which has ended. cell status says how to go on with it`]);
  }
}

/** Formats the output of `cell members`. */
export function memberLines(members: readonly Member[], width: number | undefined, style: Style): string[] {
  return itemTable(COLUMNS, members, style, width);
}

function markedName({ name, isSelf, isAuthority }: Member, style: Style): string {
  const shown = isSelf ? `${style.bold(name)} *` : name;
  return isAuthority ? `${shown} +` : shown;
}

/** Returns a key for detecting changes of the members. It ignores elapsed time. */
function changeKey(members: readonly Member[]): string {
  return JSON.stringify(members.map((member) => ({ ...member, sinceMs: 0 })));
}
