import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { DAY, shellText } from "../base/mod.ts";
import { type CheckResult, fail, ok, warn } from "./check.ts";

/**
 * The minimum remaining validity of the certificate. It is renewed at 30 days, so less means that renewal has failed
 * for weeks.
 */
const DAYS_LEFT_MIN = 15;
/** The group and other permission bits, which key files must not have. */
const FORBIDDEN_BITS = 0o077;

/** Returns the finding on the permissions of a key folder. Changes nothing. */
export function examineKeyFiles(folder: string): CheckResult {
  if (!existsSync(folder)) return ok("none yet");
  const paths = [folder, ...readdirSync(folder).map((name) => join(folder, name))];
  const open = paths.filter((path) => (modeOf(path) & FORBIDDEN_BITS) !== 0);
  const [first] = open;
  if (first === undefined) return ok(`${paths.length - 1} in ${folder}, this user's alone`);
  const mode = (modeOf(first) & 0o777).toString(8).padStart(4, "0");
  return fail(
    `${first} has mode ${mode}: others can read it`,
    `chmod -R go= ${shellText(folder)}; if somebody may have read a key: cell members remove this node, and join again`,
  );
}

/** The finding for the identity in a folder of keys. */
export async function examineIdentity(folder: string, nowMs: number): Promise<CheckResult> {
  if (!existsSync(join(folder, "identity.pem"))) return ok("none yet; it is made when it is first needed");
  const { RootStore, loadIdentity, shortId } = await import("../net/identity/mod.ts");
  const stored = loadIdentity(folder);
  if (stored === undefined) return ok("none yet; it is made when it is first needed");
  const { node } = stored;
  const authority = new RootStore(folder, node, () => {}).authorityOf(stored);
  const who = `node ${shortId(node.nodeId)} of cluster ${shortId(node.clusterId)}`;
  if (authority !== undefined) {
    return ok(
      `${who}, with ${authority.id === node.clusterId ? "the authority's key" : "the key of a promoted authority"}`,
    );
  }
  const days = Math.floor((node.notAfterMs - nowMs) / DAY);
  if (days < 0) {
    return fail(
      `${who}: its certificate has expired ${-days} days ago`,
      "join again with a new token: `cell token create` on a member, `cell join TOKEN` here",
    );
  }
  if (days >= DAYS_LEFT_MIN) return ok(`${who}, certificate good for ${days} days`);
  return warn(
    `${who}: its certificate is good for ${days} days and was not renewed`,
    "an authority has to run and be reachable: `cell members holders`, `cell logs nucleus`",
  );
}

/** Returns a file's mode; 0 if the file was just removed. */
function modeOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.mode ?? 0;
}
