/** Where each command runs under `--remote`. The table of commands refers to these rules. */
import { existsSync } from "node:fs";

/**
 * Where a command runs under `--remote`.
 *
 * - "server": on the other machine. The command must take no path. It gets stdin only at a terminal, or if an argument
 *   is "-".
 * - "server-stdin": like "server", but it always gets stdin.
 * - "client": on this machine, with this machine's files. It reaches agents and services through ssh, and has an empty
 *   home.
 * - "local": on this machine only. It ignores CELL_REMOTE, and refuses `--remote`.
 * - "option": it gets the host as its own option `--remote`, and connects by itself.
 * - `{ refused }`: it cannot work remotely, for the given reason. With `findsSystemNode`, root may run it on a machine
 *   of `cell setup`.
 */
export type Place = "server" | "server-stdin" | "client" | "local" | "option" | {
  readonly refused: string;
  readonly findsSystemNode?: true;
};

/** Where a command runs under `--remote`, or a function that derives this from its arguments. */
export type Placement = Place | ((args: readonly string[]) => Place);

/** The placement of a command that serves until it is stopped. It refuses `--remote`. */
export const FOREGROUND: Place = { refused: "it would end with the connection. Use cell up or cell deploy" };

/** The placement of a command that replaces a node's state from a file. It refuses `--remote`. */
export const REPLACES_STATE: Place = {
  refused: "it replaces the node's state from a file. Copy the file to that machine, and run the command there",
};

/**
 * Returns where a command that calls a method runs: on the server, unless an argument such as `data=@file` needs this
 * machine.
 */
export function placeOfCall(args: readonly string[]): Place {
  return args.some((word) => /(^|=)@/.test(word)) ? "client" : "server";
}

/**
 * Returns where a command that measures calls runs. It never runs on this machine, where it would measure the ssh
 * connection.
 */
export function placeOfMeasurement(args: readonly string[]): Place {
  if (placeOfCall(args) === "server") return "server";
  return {
    refused: "it measures on the other machine, which cannot read an @FILE of this one. Give the value as JSON",
  };
}

/** Whether the first operand of `cell data pull` names a bucket or a folder instead of a service. */
export function isBackupPlace(operand: string): boolean {
  return operand.includes("/");
}

/** Returns where `cell data` runs. A pull from a backup's place needs no server, which may be lost. */
export function placeOfData(args: readonly string[]): Place {
  const [action, source = ""] = args.filter((word, index) =>
    !word.startsWith("-") && !["--at", "--key", "--stage"].includes(args[index - 1] ?? "")
  );
  return action === "pull" && isBackupPlace(source) ? "local" : "client";
}

/** Whether an operand of `cell restore` names a place of the cluster's backup instead of a file. */
export function isRestorePlace(operand: string): boolean {
  return /^s3:/i.test(operand) || (operand !== "" && existsSync(`${operand}/`));
}

/** Returns where `cell restore` runs. Only a drill ignores CELL_REMOTE: a restore would make this machine the node. */
export function placeOfRestore(args: readonly string[]): Place {
  if (!args.some(isRestorePlace)) return REPLACES_STATE;
  const refused = "it replaces this machine's node. For another machine, run cell setup HOST --restore PLACE";
  return args.includes("--drill") ? "local" : { refused, findsSystemNode: true };
}

/** Returns where `cell ROLE` and its subcommands run. */
export function placeOfRole(role: string, args: readonly string[]): Place {
  const [action] = args;
  if (action === undefined || action.startsWith("-")) return FOREGROUND;
  const hasOperand = args.slice(1).some((word) => !word.startsWith("-"));
  if (role === "dht" && action === "key" && hasOperand) return "local";
  if (role === "dht" && args.some((word) => /^(-[a-z]*k|--key)/.test(word))) return "client";
  if (role === "consensus" && action === "snapshot") return args.includes("restore") ? REPLACES_STATE : "client";
  if (role === "consensus" && action === "recover" && hasOperand) return REPLACES_STATE;
  return role === "gateway" && args.includes("add") ? "server-stdin" : "server";
}
