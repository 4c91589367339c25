import { closeSync } from "node:fs";
import type { Launch } from "../../host/sandbox/mod.ts";

/** The input of a program: none, that of this process, or a terminal, which also takes its output. */
export type ProgramInput = "ignore" | "inherit" | Bun.Terminal | Bun.TerminalOptions;

/**
 * Starts a program in a session of its own, and closes the launch's files. Every command of a service starts here: an
 * instance, a scheduled run, a health check and a task, with or without an image. Throws like `Bun.spawn`.
 */
export function spawnProgram(
  { command, env, files, folder }: Launch,
  input: ProgramInput,
  output: "inherit" | "pipe" = "inherit",
): Bun.Subprocess {
  const hasTerminal = typeof input !== "string";
  try {
    return Bun.spawn([...command], {
      env,
      stdio: [hasTerminal ? "inherit" : input, output, output, ...files],
      ...folder !== undefined && { cwd: folder },
      ...hasTerminal ? { terminal: input } : { detached: true },
    });
  } finally {
    for (const fd of files) closeSync(fd);
  }
}
