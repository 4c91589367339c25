import { PACKAGE_FORMAT, type PackageManifest, SCHEMA_FILE } from "../../../package/format/manifest.ts";
import { writePackage } from "../../../package/store/write_package.ts";
import { AGENT_SCHEMA } from "../../../service/agent_api/mod.ts";

/** Stores a package with a valid schema in the home, and returns its hash. */
export function samplePackage(
  fields: Partial<Pick<PackageManifest, "allow" | "app" | "capsid" | "isConfined" | "remoteImports">> = {},
): string {
  const { species } = AGENT_SCHEMA;
  const manifest = { format: PACKAGE_FORMAT, service: "a", entry: "a.ts", species, defaultClass: false } as const;
  const files = new Map([["service.js", Buffer.from("")], [SCHEMA_FILE, Buffer.from(JSON.stringify(AGENT_SCHEMA))]]);
  return writePackage({ ...manifest, origins: {}, remoteImports: {}, imports: {}, ...fields }, files).sha256;
}
