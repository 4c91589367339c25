import { existsSync } from "node:fs";
import { findTomlFile } from "../../lib/host/toml/mod.ts";
import { warn } from "../terminal/warn.ts";

/** Warns of arguments that look like more services, as in `cell run a.ts b.ts`. */
export function warnOfFurtherServices(path: string, args: readonly string[]): void {
  const others = args.filter((word) =>
    existsSync(word) &&
    (/\.[cm]?[jt]sx?$/.test(word) || existsSync(findTomlFile(word, "cell.toml")) || existsSync(`${word}/index.ts`))
  );
  if (others.length === 0) return;
  warn([
    `cell run serves one file: ${path} gets ${others.join(", ")} as arguments. ` +
    "cell dev runs several services. Put -- before them if they are meant as arguments",
  ]);
}
