import { Argument } from "@commander-js/extra-typings";
import { SECOND, UsageError } from "../../lib/base/mod.ts";
import {
  listTokens,
  newToken,
  revokeToken,
  storeToken,
  TOKEN_RATE_DEFAULT,
  type TokenRecord,
} from "../../lib/gateway/access/mod.ts";
import { currentStage, NUCLEUS } from "../../lib/host/home/mod.ts";
import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { stderrStyle, stdoutStyle } from "../terminal/color.ts";
import { countWithin } from "../options/parse_count.ts";
import { durationWithin, formatDuration } from "../options/duration.ts";
import { isListed, parseObservedName, parseServiceName } from "../options/service_name.ts";
import { say } from "../terminal/stderr.ts";
import { stdinLines } from "../terminal/stdin_lines.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { type Column, leftColumns, titledTable } from "../terminal/table.ts";

const ACTIONS = ["create", "add", "ls", "revoke"] as const;
const RATE_MAX = 1_000_000;
const TTL_MS_MAX = 100 * 365 * 24 * 3600 * SECOND;

const COLUMNS: readonly Column[] = [
  ...leftColumns(["ID", "NAME", "CALLS", "OBSERVES"]),
  { title: "RATE", align: "right" },
  { title: "EXPIRES IN", align: "right" },
];

interface Terms {
  service?: string[] | undefined;
  observe?: true | undefined;
  rate?: number | undefined;
  ttl?: number | undefined;
  name?: string | undefined;
}

/** `cell gateway token` */
export function tokenCommand(): AnyCommand {
  return createSubcommand("token", "make, list and revoke tokens for HTTP clients", {
    description: "Make, list and revoke the tokens of this node's gateway. A token is shown once.",
    examples: [
      ["cell gateway token create --service hello", "may call hello"],
      ["cell gateway token create --observe", "for Prometheus"],
      ["cell gateway token add --observe < FILE", "a token of another node"],
      ["cell gateway token revoke 3f9c2a71", "its streams end, too"],
    ],
  })
    .addArgument(new Argument("<action>", "what to do").choices(ACTIONS))
    .argument("[id]", "the token to revoke")
    .option("-s, --service <name>", "may call this service; repeatable; '*' for all", addServices)
    .option("--observe", "may read dashboard, logs, metrics and catalog")
    .option("--rate <count>", `requests a second (default: ${TOKEN_RATE_DEFAULT})`, countWithin(1, RATE_MAX))
    .option("--ttl <duration>", "how long it works (default: until revoked)", durationWithin(SECOND, TTL_MS_MAX))
    .option("--name <text>", "a note for `ls`")
    .option("--json", "print { token, id, ... }, or an array of { id, ... }")
    .action(async (action, id, { json, ...terms }) => {
      if ((action === "revoke") !== (id !== undefined)) {
        throw new UsageError(
          id === undefined ? "which token? `cell gateway token ls` shows the ids" : `${action} takes no id`,
        );
      }
      if (action === "create" || action === "add") return await store(action, terms, json);
      const [stray] = Object.keys(terms).filter((name) => name !== "stage");
      if (stray !== undefined) throw new UsageError(`--${stray} belongs to cell gateway token create`);
      if (action === "ls") return await list(listTokens().filter(isTokenListed), json);
      say(`token ${revokeToken(id!)} is revoked`);
    });
}

function isTokenListed({ services }: TokenRecord): boolean {
  return currentStage() === undefined || services.some(isListed);
}

async function store(
  action: "create" | "add",
  { service = [], observe, rate = TOKEN_RATE_DEFAULT, ttl, name = "" }: Terms,
  json: true | undefined,
): Promise<void> {
  if (service.length === 0 && !observe) {
    throw new UsageError("say what the token may do: --service NAME to call, --observe for the dashboard and metrics");
  }
  if (currentStage() !== undefined && (service.length === 0 || service.includes("*"))) {
    throw new UsageError("a token for all services would reach production: name those of the stage with --service");
  }
  const services = service.map((one) => one === "*" ? one : parseObservedName(one));
  const expiresAtMs = ttl === undefined ? null : Date.now() + ttl;
  const token = action === "create" ? newToken() : await tokenOfStdin();
  const record = storeToken(token, { services, observes: observe === true, rate, expiresAtMs, name });
  if (json) return await printJson({ token, ...shown(record) });
  if (action === "add") return say(`token ${record.id} works on this node, too`);
  await printLines([token]);
  say(stderrStyle().dim(`token ${record.id} is not shown again. Send it as: Authorization: Bearer TOKEN`));
}

/** Reads a token from stdin. On the command line, other users of the machine could see it. */
async function tokenOfStdin(): Promise<string> {
  if (process.stdin.isTTY) say("Paste the token, then press Enter.");
  for await (const { text } of stdinLines()) return text;
  throw new UsageError("`cell gateway token add` reads the token from stdin, which is empty");
}

async function list(records: readonly TokenRecord[], json: true | undefined): Promise<void> {
  if (json) return await printJson(records.map(shown));
  if (records.length === 0) return say("this node has no tokens; `cell gateway token create --service NAME` makes one");
  await printLines(titledTable(COLUMNS, records.map(row), stdoutStyle()));
}

function shown({ id, name, services, observes, rate, expiresAtMs }: TokenRecord): object {
  return { id, name, services, observes, rate, expiresAt: expiresAtMs === null ? null : new Date(expiresAtMs) };
}

function row({ id, name, services, observes, rate, expiresAtMs }: TokenRecord): string[] {
  const leftMs = (expiresAtMs ?? Infinity) - Date.now();
  const end = leftMs === Infinity ? "never" : leftMs > 0 ? formatDuration(leftMs) : "expired";
  const calls = services.join(",");
  return [id, name || "-", calls || "-", observes ? calls || "*" : "-", `${rate}/s`, end];
}

function addServices(text: string, before: string[] | undefined): string[] {
  const names = text.split(",").map((name) => name.trim()).map((name) => name === "*" ? name : parseServiceName(name));
  if (names.includes(NUCLEUS)) throw new UsageError("the gateway never calls the agent, with any token");
  return [...new Set([...before ?? [], ...names])];
}
