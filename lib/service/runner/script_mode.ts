import { basename } from "node:path";
import { CellError } from "../../base/mod.ts";
import type { ReadResult } from "../../schema/typescript/mod.ts";
import { type Exports, scanImports } from "../loader/mod.ts";

/** Throws INVALID_ARGUMENT, which shows what to write, for a file that is neither a service nor a program. */
export function assertRunnable(path: string, { schema, isProgram, remoteImports }: ReadResult): void {
  if (isProgram || Object.keys(schema.methods).length > 0 || Object.keys(remoteImports).length > 0) return;
  if (scanImports(path).isDirect) return;
  throw new CellError(
    "INVALID_ARGUMENT",
    `${path} exports nothing callable. Every function that a file exports is a method of its service:

    export function greet({ name }: { name: string }) {
      return \`Hello, \${name}!\`;
    }

A file without methods is run as a program, but ${basename(path)} only declares things.`,
  );
}

/** Serves HTTP for a program whose default export has `fetch`, as the runtime does with `export default app` of Hono. */
export function serveDefaultExport(exports: Exports, log: (line: string) => void): void {
  const app = exports["default"] as { fetch?: unknown; stop?: unknown } | null | undefined;
  // An export with `stop` is a server that is already listening.
  if (typeof app?.fetch !== "function" || typeof app.stop === "function") return;
  log(`serving HTTP at ${Bun.serve(app as Bun.Serve.Options<undefined>).url}`);
}
