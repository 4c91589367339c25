/** As under `cell run`: no .env, no bunfig.toml and no downloads. */
const RUNTIME_FLAGS = ["--no-env-file", "--config=/dev/null", "--no-install"];

interface SpawnOptions {
  readonly cmd?: readonly string[];
  readonly env?: object;
  readonly ipc?: unknown;
}

/**
 * Has `child_process.fork` run its file. It starts this executable, which would take the file for a command. Importers of
 * `fork` keep the function that they got, so the change is made below it: a fork is a spawn with a channel for messages.
 */
export function runForksInRuntime(): void {
  const target = Bun as unknown as { spawn: (options: SpawnOptions, ...more: unknown[]) => unknown };
  const { spawn } = target;
  target.spawn = (options, ...more) => {
    const [program, ...args] = options?.cmd ?? [];
    if (program !== process.execPath || options.ipc === undefined) return spawn(options, ...more);
    const env = { ...options.env ?? process.env, BUN_BE_BUN: "1" };
    return spawn({ ...options, cmd: [program, ...RUNTIME_FLAGS, ...args], env });
  };
}
