/** The flags that make a fork behave as under `cell run`: no .env, no bunfig.toml and no downloads. */
const RUNTIME_FLAGS = ["--no-env-file", "--config=/dev/null", "--no-install"];

interface SpawnOptions {
  readonly cmd?: readonly string[];
  readonly env?: object;
  readonly ipc?: unknown;
}

/**
 * Makes `child_process.fork` work. It starts this executable, which would treat the file as a subcommand. Modules may
 * have imported `fork` already, so this patches `Bun.spawn`, where a fork is a spawn with an IPC channel.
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
