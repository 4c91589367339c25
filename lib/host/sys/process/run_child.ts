/** How a child has ended, and what it has printed. */
export interface ChildOutcome extends Pick<Bun.Subprocess, "signalCode"> {
  /** The exit code or, as in a shell, 128 plus the number of the signal that killed the child. */
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

type Options = Pick<
  Bun.SpawnOptions.BaseOptions<Buffer, "pipe", "pipe">,
  "cwd" | "env" | "stdin" | "timeout" | "killSignal"
>;

/** Runs a program to its end, by default with the current environment and no input. Throws if it cannot be started. */
export async function runChild(command: readonly string[], options: Options): Promise<ChildOutcome> {
  const child = Bun.spawn([...command], { env: process.env, ...options, stdout: "pipe", stderr: "pipe" });
  const [stdout, stderr, exitCode] = await Promise.all([child.stdout.text(), child.stderr.text(), child.exited]);
  return { stdout, stderr, exitCode, signalCode: child.signalCode };
}
