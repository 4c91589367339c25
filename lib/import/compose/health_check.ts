/** Turns a service's `healthcheck` into `[cell.health]`. */
import { MINUTE, parseDurationMs, SECOND } from "../../base/mod.ts";
import { CELL_KEYS, IMAGE_HEALTH_CHECK } from "../../package/mod.ts";
import { type Setting, setting } from "../proposal/mod.ts";
import { commandWithSecrets } from "./command_secrets.ts";
import type { Context } from "./context.ts";
import type { Entry } from "./entry.ts";
import { hasSecretShape } from "./password_signs.ts";
import { hasMark, Passwords } from "./passwords.ts";
import type { Secrets } from "./secrets.ts";
import type { Service } from "./service.ts";
import { portNumber } from "./short_syntax.ts";
import { problemOf } from "./value_problem.ts";

/** Matches the queue workers that serve no HTTP. A request in their health check was copied from the site. */
const QUEUE_WORKER = /^(?:bundle exec sidekiq|celery [^&;]*worker|php artisan queue:work)\b/;
/** Compose sets no limit, and many images migrate a database at their first start. */
const START_MINUTES = { min: 5, max: 60 };

/** Returns the words of a service's check, or none. `isAwaited` tells whether a `service_healthy` waits for it. */
export function readCheck({ notes }: Context, { name, entry, commands }: Service, isAwaited: boolean): string[] {
  const check = entry.get("healthcheck");
  const test = check.get("test");
  const [form, ...words] = Array.isArray(test.value) ? test.texts() : test.text() ? ["CMD-SHELL", test.text()!] : [];
  if (check.get("disable").isTrue() || form === "NONE") return [];
  if (form === undefined) {
    return isAwaited || [...check.fields().keys()].some((key) => key !== "disable") ? [IMAGE_HEALTH_CHECK] : [];
  }
  const isCopied = QUEUE_WORKER.test(commands.get("command")?.join(" ") ?? "") && healthRequest(words.join(" "));
  if (!isCopied && words[0] && form === "CMD") return words;
  if (!isCopied && words[0] && form === "CMD-SHELL") return ["/bin/sh", "-c", words[0]];
  const why = isCopied ? "a queue worker answers no request" : "its test is not CMD or CMD-SHELL with a command";
  notes.mention(check.at, `${name}: healthcheck is not carried over: ${why}`);
  return [];
}

/** The table `[cell.health]`. */
export function healthSettings(context: Context, service: Service, names: Secrets["names"]): Setting[] {
  const { notes, passwords } = context;
  const { name, entry, check } = service;
  if (check.length === 0) return [];
  const written = entry.get("healthcheck");
  if (check.some((word) => passwords.showsPrivate(word))) notes.plainValues(written.at, name, ["health"]);
  const { command, intervalMs, timeoutMs, retries } = CELL_KEYS.health;
  const duration = (key: string): string | undefined => {
    const ms = durationMs(written.get(key));
    return ms === undefined ? undefined : `${Math.ceil(ms / SECOND)}s`;
  };
  const rows = [
    [command, commandWithSecrets(context, service, "healthcheck", check, names)],
    [intervalMs, duration("interval")],
    [timeoutMs, duration("timeout")],
    [retries, Number(written.get("retries").text()) || undefined],
  ] as const;
  const settings: Setting[] = [];
  for (const [row, value] of rows) {
    const key = row.path.split(".").at(-1)!;
    const problem = value && problemOf(row.type, value);
    if (!problem) settings.push(...setting("cell.health", key, value));
    else notes.mention(written.at, `${name}: the ${key} of healthcheck is not carried over: ${problem}`);
    if (problem && row === command) return [];
  }
  if (service.isAwaited) return settings;
  return [...settings, {
    table: "cell.health",
    key: "wait",
    value: false,
    comment: "As in Compose, no service waits for it.",
  }];
}

/** The minutes for `start_timeout`, if they have to be more than `defaultMs`. They cover all tries of the check. */
export function startMinutes({ entry, check, isAwaited }: Service, defaultMs: number): number | undefined {
  const written = entry.get("healthcheck");
  const { intervalMs, timeoutMs, retries } = CELL_KEYS.health;
  const periodMs = durationMs(written.get("start_period")) ?? 0;
  const tryMs = (durationMs(written.get("interval")) ?? intervalMs.default!) +
    (durationMs(written.get("timeout")) ?? timeoutMs.default!);
  const triesMs = check.length === 0 || !isAwaited
    ? 0
    : (Number(written.get("retries").text()) || retries.default!) * tryMs;
  const wanted = Math.max(START_MINUTES.min + Math.floor(periodMs / MINUTE), Math.ceil((periodMs + triesMs) / MINUTE));
  const minutes = Math.min(wanted, START_MINUTES.max);
  return minutes * MINUTE > defaultMs ? minutes : undefined;
}

function durationMs(entry: Entry): number | undefined {
  return parseDurationMs(entry.text() ?? "");
}

/** The request of a health check's command. It has no `path` if Cell's plain GET might get another answer, or if that has a password. */
export function healthRequest(
  command: string,
  passwords: Passwords = new Passwords(),
): { port: number; path: string | undefined } | undefined {
  const [found, written, path = "/"] =
    /(?:http:\/\/|\b(?:curl|wget)\b[^:]{0,80}? )(?:localhost|127\.0\.0\.1|0\.0\.0\.0)(?::([^\s/"'`]*))?(\/[^\s"'`|;)\\]*)?/
      .exec(command) ?? [];
  const port = portNumber(written ?? "80");
  if (found === undefined || port === undefined) return undefined;
  const isPlain = !/\s(?:-[HuXd]|--header|--user|--post)|\0/.test(command) &&
    !/\$|:\/\//.test(path) && !hasSecretShape("URL", path) &&
    !hasMark(passwords.hideWithin("PASSWORD", passwords.hideKnown(path), "healthcheck"));
  return { port, path: isPlain ? path : undefined };
}
