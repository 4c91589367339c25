import { posix } from "node:path";
import type { ImageFiles } from "./image_files.ts";

/** The words that may stand before the program of a command. */
const PREFIXES: readonly RegExp[] = [
  /^(?:if|then|else|do|exec|source|\.|(?:ba|a|da)?sh)$/,
  /^(?:busybox|env|nice|nohup|setsid|sudo|service|tini|dumb-init|with-contenv|fdmove|foreground|s6-notifyoncheck)$/,
  /^(?:gosu|su-exec|s6-setuidgid|root)$/,
  // An option, its number, or an assignment.
  /^(?:-|\d+$|\w+=)/,
];
const SUPERVISOR = /^(?:init|my_init|s6-svscan|runsvdir|supervisord|run-parts)$/;
/** Where supervisors find their services unless their command says otherwise. */
const SERVICE_PLACES: readonly string[] = [
  "/etc/s6-overlay/s6-rc.d",
  "/etc/services.d",
  "/etc/cont-init.d",
  "/etc/service",
  "/etc/supervisord.conf",
  "/etc/supervisor",
  "/etc/supervisor.d",
  "/etc/supervisord.d",
];
/** Matches a folder of scripts that an entrypoint runs in a loop. */
const HOOK_FOLDER = /\/[\w/-]{0,60}entrypoint[\w-]{0,20}\.d\b/g;
/** A service is a file, or a file in a folder. */
const SERVICE_DEPTH_MAX = 2;

/** A simple command. The first word is its program. */
export type Command = readonly string[];

/** Splits a script, or the settings of supervisord, into its commands. */
export function commandsIn(text: string): Command[] {
  const withoutMessages = text.replace(/\b(?:echo|printf)(?: -\w+)? +(?:"[^"\n]*"|'[^'\n]*')/g, "echo");
  return withoutMessages.replace(/^command *= */gm, "").split(/[\n;&|(){}]/).flatMap((part) => {
    const words = part.replace(/["']/g, "").trim().split(/\s+/);
    const isPrefix = (word: string): boolean =>
      PREFIXES.some((prefix) => prefix.test(word.includes("=") ? word : posix.basename(word)));
    const first = words.findIndex((word) => word !== "" && !isPrefix(word));
    return first === -1 ? [] : [words.slice(first)];
  });
}

/** Returns the text of `command`, and those of the scripts and services that it starts. */
export function startupScripts(files: ImageFiles, command: string, workdir: string, path: string): string[] {
  const scripts = [command];
  const seen = new Set<string>();
  const add = (file: string, depth = 0): void => {
    if (seen.has(file)) return;
    seen.add(file);
    const inner = depth > 0 ? files.list(file) : [];
    if (inner.length === 0) scripts.push(files.text(file));
    // s6 and runit do not start a service that has this file.
    if (inner.includes(`${file}/down`)) return;
    for (const one of inner) add(one, depth - 1);
  };
  for (const script of scripts) {
    for (const [program = "", ...args] of commandsIn(script)) {
      const folders = program.includes("/") ? [""] : ["", ...path.split(":")];
      // Looking for each word of a script on the PATH would use up the reads.
      if (script === command || /\/|\.sh$/.test(program)) {
        for (const folder of folders) add(posix.resolve(workdir, folder, program));
      }
      if (!SUPERVISOR.test(posix.basename(program))) continue;
      const named = args.map((word) => word.replace(/^--\w+=/, "")).filter((word) => !word.startsWith("-"));
      for (const place of [...named, ...SERVICE_PLACES]) add(posix.resolve(workdir, place), SERVICE_DEPTH_MAX);
    }
    for (const [folder] of script.matchAll(HOOK_FOLDER)) add(folder, 1);
  }
  return scripts;
}
