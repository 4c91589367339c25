import { machine } from "node:os";
import { join } from "node:path";

/** Holds the programs of others; nothing is installed in the system. */
export const TOOLS_FOLDER: string = join(import.meta.dir, "../../../node_modules/.cache/cell-gateway");

/** Each tool's program, within that folder. */
export const TOOLS = {
  "prometheus": "debian/usr/bin/prometheus",
  "promtool": "debian/usr/bin/promtool",
  "haproxy": "debian/usr/sbin/haproxy",
  "nginx": "debian/usr/sbin/nginx",
  "dig": "debian/usr/bin/dig",
  "python": "python/bin/python",
  "openapi-spec-validator": "python/bin/openapi-spec-validator",
  "openapi-python-client": "python/bin/openapi-python-client",
  "openapi-typescript": "npm/node_modules/openapi-typescript/bin/cli.js",
  "schemathesis": "python/bin/schemathesis",
  "go-clients": "go/clients",
} as const;

/** The name of a tool. */
export type Tool = keyof typeof TOOLS;

/** The libraries that were unpacked with Debian's programs. */
export const LIBRARY_FOLDERS: readonly string[] = ["lib", "usr/lib"].map((folder) =>
  join(TOOLS_FOLDER, "debian", folder, `${machine()}-linux-gnu`)
);
