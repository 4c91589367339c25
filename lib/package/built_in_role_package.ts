import { readFileSync } from "node:fs";
import { join } from "node:path";
import { tolerating } from "../base/mod.ts";
import { assertUserServiceName } from "../host/home/mod.ts";
import type { Schema } from "../schema/mod.ts";
import type { BuiltPackage } from "./build_package.ts";
import { CODE_FILE, PACKAGE_FORMAT, SCHEMA_FILE } from "./format/mod.ts";
import { packagePath, writePackage } from "./store/mod.ts";

/** The file in a role's package that names the role. Packages of users' services do not have it. */
const ROLE_FILE = "role";

/** The input for a role's package. The role's code is in the binary, not in the package. */
export interface RoleSource {
  readonly role: string;
  /** The role's schema. Its name becomes the service's name. */
  readonly schema: Schema;
  readonly swap?: "after" | undefined;
  /** Environment variables for the role's processes, in addition to those of a deploy. @default nothing */
  readonly env?: Record<string, string> | undefined;
}

/**
 * Stores a package that only names a role, so that roles are deployed, sent to other nodes, backed up and restored like
 * any service. Throws like `buildPackage`.
 */
export function packRole({ role, schema, swap, env }: RoleSource): BuiltPackage {
  const { name: service, species, methods } = schema;
  assertUserServiceName(service);
  const names = Object.keys(methods);
  const texts = {
    [CODE_FILE]: "// The code of a role is in the binary.\n",
    [SCHEMA_FILE]: `${JSON.stringify(schema)}\n`,
    [ROLE_FILE]: `${role}\n`,
  };
  const encoder = new TextEncoder();
  const stored = writePackage({
    format: PACKAGE_FORMAT,
    service,
    entry: role,
    species,
    defaultClass: true,
    origins: Object.fromEntries(names.map((name) => [name, { export: "default", member: name }])),
    remoteImports: {},
    imports: {},
    ...(swap === undefined ? {} : { swap }),
  }, new Map(Object.entries(texts).map(([name, text]) => [name, encoder.encode(text)])));
  return { ...stored, service, species, schema, config: env === undefined ? {} : { env }, warnings: [], notes: [] };
}

/** Returns the role that a stored package runs. Undefined for a user's service or a missing package. */
export function roleOf(sha256: string): string | undefined {
  return tolerating(["ENOENT"], () => readFileSync(join(packagePath(sha256), ROLE_FILE), "utf8").trim());
}
