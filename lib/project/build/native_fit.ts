import { type NativeCode, type NativeFile, runsOn } from "../../package/mod.ts";
import { type BuildTarget, compareVersions } from "./build_target.ts";

/** Says why a target can load none of the files of some native code. Undefined if it can load one. */
export function misfitOf({ owner, files }: NativeCode, target: BuildTarget): string | undefined {
  const node = target.nodes.join(", ");
  const ofPlatform = files.filter(({ platforms }) => runsOn(target.platform, platforms));
  if (ofPlatform.length === 0) {
    const found = [...new Set(files.flatMap(({ platforms }) => platforms))].sort().join(", ");
    return `${owner} has native files for ${found}, and ${node} needs ${target.platform}`;
  }
  const gaps = ofPlatform.map((file) => versionGap(file, target));
  if (gaps.includes(undefined)) return undefined;
  return `${owner} has native files for ${gaps[0]!.needed}, and ${node} has ${gaps[0]!.found}`;
}

function versionGap(
  file: NativeFile,
  { python, node, glibc }: BuildTarget,
): { needed: string; found: string } | undefined {
  if (file.python && python && file.python !== python.version) {
    return { needed: `Python ${file.python}`, found: python.version };
  }
  if (file.nodeAbi && node?.abi && file.nodeAbi !== node.abi) {
    return { needed: `NODE_MODULE_VERSION ${file.nodeAbi}`, found: `Node ${node.version} with ${node.abi}` };
  }
  const isTooOld = file.glibc && glibc && compareVersions(glibc, file.glibc) < 0;
  return isTooOld ? { needed: `glibc ${file.glibc}`, found: glibc } : undefined;
}
