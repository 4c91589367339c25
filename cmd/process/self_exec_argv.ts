/** The virtual folder of the modules that are compiled into the binary. */
const COMPILED_ROOT = "/$bunfs/";

/** Returns the command line that runs this program again: the binary, or Bun with main.ts when running from source. */
export function selfCommand(...args: string[]): string[] {
  return Bun.main.startsWith(COMPILED_ROOT) ? [process.execPath, ...args] : [process.execPath, Bun.main, ...args];
}
