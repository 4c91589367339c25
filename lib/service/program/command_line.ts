import { existsSync } from "node:fs";
import { delimiter, isAbsolute, join, resolve } from "node:path";
import { CellError } from "../../base/mod.ts";

/** The values of `{host}`, `{port}` and `{data}`. Each is computed only if the command has it. */
export type Placeholders = { readonly [name in "host" | "port" | "data"]: () => string };

/** The words of a command with their placeholders replaced. Other braces stay. */
export function withPlaceholders(command: readonly string[], values: Placeholders): string[] {
  return command.map((word) => word.replace(/\{(host|port|data)\}/g, (_, name: keyof Placeholders) => values[name]()));
}

/** The `PATH` of a program whose files are in `folder`. */
export function searchPath(folder: string): string {
  const binaries = join(folder, "node_modules", ".bin");
  return [...existsSync(binaries) ? [binaries] : [], process.env["PATH"] ?? "/usr/bin:/bin"].join(delimiter);
}

/** The file that a command's first word names: in `folder`, else on the `searchPath`. Throws FAILED_PRECONDITION without one. */
export function findProgram(word: string, folder: string): string {
  const own = resolve(folder, word);
  const found = Bun.which(own) ?? (word.includes("/") ? null : Bun.which(word, { PATH: searchPath(folder) }));
  if (found !== null) return found;
  const where = isAbsolute(word)
    ? "on this machine, or its sandbox hides it"
    : word.includes("/")
    ? "among the service's files"
    : `among the service's files, nor on the PATH (${process.env["PATH"]})`;
  const why = existsSync(own) ? `may not be executed. Run: chmod +x ${word}` : `was not found ${where}`;
  throw new CellError("FAILED_PRECONDITION", `the program ${word} ${why}`);
}
