/**
 * The protections of a release: its password, `allow_from`, access list, sandbox, copies and backup. They are in the
 * manifest, so a rollback would take them back with the code. It gets a manifest with the stricter of each instead.
 */
import { CellError } from "../../base/mod.ts";
import { CAPSID_DEFAULTS, type CapsidSettings } from "../../host/sandbox/mod.ts";
import type { WrittenSettings } from "../../host/toml/mod.ts";
import { DATA_TABLE, type PackageManifest } from "../format/mod.ts";
import { CELL_KEYS } from "./cell_keys.ts";
import { dataPolicy } from "../data_policy/mod.ts";
import { dataSettings } from "./data_settings.ts";
import { programSettings } from "./program_settings.ts";
import { guardBypass } from "./site_settings.ts";
import {
  stricterAddresses,
  stricterCallers,
  stricterNetwork,
  stricterPaths,
  stricterSandbox,
} from "./stricter_values.ts";
import type { ServiceConfig } from "./service_config.ts";

/** The fields of a manifest that hold its protections, or depend on them. */
export type Protections = Pick<
  PackageManifest,
  "service" | "settings" | "allow" | "capsid" | "image" | "isPublic" | "generatedSecrets" | "isConfined"
>;

/** A manifest for a rollback, and the names of the protections in which it differs from the earlier release. */
export interface Protected<Manifest> {
  readonly manifest: Manifest;
  readonly kept: readonly string[];
}

/**
 * Returns `earlier` with each protection of `present` that is stricter. Applying it to its own result changes nothing,
 * so a second rollback makes the same package. Throws FAILED_PRECONDITION if a public port of `earlier` would lead past
 * the site's guard.
 */
export function withProtections<Manifest extends Protections>(
  earlier: Manifest,
  present: Protections,
): Protected<Manifest> {
  const ofSite = siteGuards(present, earlier);
  const ofData = dataGuards(present, earlier);
  const allow = stricterCallers(present.allow, earlier.allow);
  const capsid = stricterCapsid(present, earlier);
  const manifest: Manifest = { ...earlier };
  const kept = [...Object.keys(ofSite), ...DATA_TABLE in ofData ? [DATA_TABLE] : Object.keys(ofData)].map(nameOf);
  if (kept.length > 0) {
    const written = Object.entries({ ...earlier.settings, ...ofSite, ...ofData });
    manifest.settings = Object.fromEntries(written.filter(([, value]) => value !== undefined));
  }
  if (Object.keys(ofSite).length > 0) {
    assertNoBypass(manifest);
    // Other clusters would reach a public service without its guard.
    delete manifest.isPublic;
  }
  // The backup goes on with the generated secrets that it has, because the data depends on them.
  if (CELL_KEYS.data.backup.path in ofData && present.generatedSecrets !== undefined) {
    manifest.generatedSecrets = [...new Set([...present.generatedSecrets, ...earlier.generatedSecrets ?? []])].sort();
  }
  if (allow !== earlier.allow) {
    if (allow === undefined) delete manifest.allow;
    else manifest.allow = [...allow];
    kept.push("access list");
  }
  if (!Bun.deepEquals(capsid, capsidOf(earlier))) {
    if (capsid === undefined) delete manifest.capsid;
    else manifest.capsid = capsid;
    kept.push("sandbox");
  }
  if (present.isConfined && !earlier.isConfined) {
    manifest.isConfined = true;
    kept.push("confinement");
  }
  return { manifest, kept };
}

/** The keys of `[cell.http]` that `earlier` has to take over. A release without a site has no visitors. */
function siteGuards(present: Protections, earlier: Protections): WrittenSettings {
  const now = programSettings(present).http;
  const then = programSettings(earlier).http;
  if (now === undefined || then === undefined) return {};
  const { password, allowFrom } = CELL_KEYS.http;
  const addresses = stricterAddresses(now.allowFrom, then.allowFrom);
  return {
    // The secret that the earlier release names may have leaked, or be gone.
    ...now.password !== undefined && now.password !== then.password && { [password.path]: now.password },
    ...addresses !== then.allowFrom && { [allowFrom.path]: addresses },
  };
}

/** The keys of `[cell.data]` that `earlier` has to take over. An undefined value removes the key. */
function dataGuards(present: Protections, earlier: Protections): WrittenSettings {
  const now = dataSettings(present);
  const then = dataSettings(earlier);
  const written = present.settings ?? {};
  if (now === undefined) return {};
  if (then === undefined) {
    return Object.fromEntries(Object.entries(written).filter(([path]) => `${path}.`.startsWith(`${DATA_TABLE}.`)));
  }
  const { copies, minCopies, stayUp, backup, backupKeepMs } = CELL_KEYS.data;
  const rows = [
    ...now.copies > then.copies ? [copies] : [],
    ...dataPolicy(now).minCopies > dataPolicy(then).minCopies ? [minCopies, stayUp] : [],
    ...now.backup !== undefined && now.backup !== then.backup ? [backup] : [],
    ...now.backupKeepMs > then.backupKeepMs ? [backupKeepMs] : [],
  ];
  const paths = rows.map(({ path }) => path).filter((path) => written[path] !== earlier.settings?.[path]);
  return Object.fromEntries(paths.map((path) => [path, written[path]]));
}

/** The limits go back with the code, because a limit that is too low is a reason to roll back. */
function stricterCapsid(present: Protections, earlier: Protections): CapsidSettings | undefined {
  const now = capsidOf(present);
  const then = capsidOf(earlier);
  const sandbox = stricterSandbox(now?.sandbox, then?.sandbox);
  if (sandbox === undefined) return undefined;
  if (now === undefined || now.sandbox === "off") return then;
  if (then === undefined || then.sandbox === "off") return { ...now, limits: then?.limits ?? {} };
  const network = stricterNetwork(now.network, then.network);
  const write = stricterPaths(now.write, then.write);
  const shown = stricterPaths([...now.read, ...now.write], [...then.read, ...then.write]);
  const read = shown.filter((path) => then.read.includes(path) || !write.includes(path));
  return { sandbox, network, read, write, limits: then.limits };
}

/** An image has the default sandbox without recording it. */
function capsidOf({ capsid, image }: Protections): CapsidSettings | undefined {
  return capsid ?? (image && CAPSID_DEFAULTS);
}

function assertNoBypass(manifest: Protections): void {
  const bypass = guardBypass(programSettings(manifest));
  if (bypass === undefined) return;
  throw new CellError(
    "FAILED_PRECONDITION",
    `rolling ${manifest.service} back: the site stays private, but in the earlier release ${bypass}, ` +
      "and deploy the earlier code",
  );
}

function nameOf(path: string): string {
  return path === DATA_TABLE ? "[cell.data]" : path.split(".").at(-1)!;
}

/**
 * Gives a configuration without `[cell.capsid]` the settings of an empty one. The package records them, because a
 * stored package without them sees the whole machine. An image has that sandbox anyway, and so has a package of the
 * registry, whose hash must not depend on the version that builds it.
 */
export function withDefaultSandbox(config: ServiceConfig): ServiceConfig {
  if (config.capsid !== undefined || programSettings(config).image !== undefined) return config;
  return { ...config, capsid: CAPSID_DEFAULTS };
}
