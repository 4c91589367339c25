import { orElse, plainName, setBounded } from "../../base/mod.ts";
import { type Package, packageManifest } from "../../package/mod.ts";
import type { ReleaseCode } from "../../state/mod.ts";
import type { SealedPort } from "./sealed_port.ts";

/** A secret that a release lists in `[cell] secrets`, and does not have. */
export interface MissingSecret {
  readonly name: string;
  /** Says so, with the command that sets it. It does not begin with the service's name. */
  readonly text: string;
}

type Needs = Pick<Package["manifest"], "secrets" | "stage">;

const REMEMBERED_PACKAGES_MAX = 2000;
/** A package never changes, and its manifest may list thousands of files. */
const needsByPackage = new Map<string, Needs>();

/** Returns the secrets that a release lacks; none if its package is not here. As in a deploy, a variable counts as set. */
export async function missingSecrets(
  sealed: SealedPort,
  service: string,
  release: Pick<ReleaseCode, "package" | "env" | "marks">,
): Promise<MissingSecret[]> {
  const { secrets = [], stage } = orElse(() => needsOf(release.package), undefined) ?? {};
  if (secrets.length === 0) return [];
  const unset = new Set(secrets).difference(new Set(await sealed.secretNames(service, release.marks.sealed)));
  if (unset.size === 0) return [];
  const variables = await sealed.variablesOf(service, release);
  return [...unset].filter((name) => !Object.hasOwn(variables, name)).map((name) => {
    const option = stage ? ` --stage ${stage.name}` : "";
    const command = `cell secret set ${plainName(service, stage?.name)} ${name}${option}`;
    return { name, text: `its cell.toml requires the secret ${name}, which is not set. Set it: ${command}` };
  });
}

function needsOf(sha256: string): Needs {
  const { secrets = [], stage } = needsByPackage.get(sha256) ?? packageManifest(sha256);
  const needs = { secrets, ...stage && { stage } };
  setBounded(needsByPackage, sha256, needs, REMEMBERED_PACKAGES_MAX);
  return needs;
}
