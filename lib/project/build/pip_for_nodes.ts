/**
 * With `--platform` or `--python-version`, pip differs from a pip on the nodes in three ways, which this file removes: it
 * takes only wheels, reads markers for this machine, and cannot install the tools that build a source.
 */
import { writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { CellError } from "../../base/mod.ts";
import { namesIfReadable, textIfReadable } from "../../host/sys/mod.ts";
import type { Command, TargetCommands } from "./target_commands.ts";

/** pip demands `--only-binary=:all:` on its command line, and lets a file of requirements take that back. */
const ALLOW_SOURCES = "--only-binary :none:\n";

/** Returns the command and the variables with which pip installs for `target`. It writes files into `scratch`. */
export function pipFor(command: Command, target: TargetCommands, scratch: string): [Command, TargetCommands["env"]] {
  // The pip that installs the tools of a build would inherit these variables, and refuse them.
  const { PIP_PLATFORM = "", PIP_ONLY_BINARY, ...env } = target.env;
  const has = (option: RegExp): boolean => command.some((word) => option.test(word));
  const sources = join(scratch, "allow-sources.txt");
  writeFileSync(sources, ALLOW_SOURCES);
  writeFileSync(join(scratch, "sitecustomize.py"), markersPreload(markersOf(command, target)));
  const options = [
    ...has(/^(?:--platform|PIP_PLATFORM=)/) ? [] : PIP_PLATFORM.split(" ").map((tag) => `--platform=${tag}`),
    `--only-binary=${PIP_ONLY_BINARY}`,
    ...has(/^(?:--only-binary|PIP_ONLY_BINARY=.)/) ? [] : ["--prefer-binary", "-r", sources],
  ];
  const PYTHONPATH = [scratch, ...process.env["PYTHONPATH"] ? [process.env["PYTHONPATH"]] : []].join(delimiter);
  return [command.toSpliced(command.indexOf("install") + 1, 0, ...options), { ...env, PYTHONPATH }];
}

/** The values of the environment markers (PEP 508) in which the nodes may differ from this machine. */
function markersOf(command: Command, { env }: TargetCommands): Record<string, string> {
  const [, minor, patch = ".0"] = / --python-version[= ](\d+\.\d+)(\.\d+)?/.exec(command.join(" ")) ?? [];
  const isMac = env["GOOS"] === "darwin";
  return {
    sys_platform: isMac ? "darwin" : "linux",
    platform_system: isMac ? "Darwin" : "Linux",
    platform_machine: env["GOARCH"] === "amd64" ? "x86_64" : isMac ? "arm64" : "aarch64",
    ...minor && { python_version: minor, python_full_version: minor + patch, implementation_version: minor + patch },
  };
}

/** Python runs this before pip, which has no option for markers. The tools of a build keep this machine's values. */
function markersPreload(markers: Record<string, string>): string {
  return `import os
here, paths = os.path.dirname(__file__), os.environ["PYTHONPATH"].split(os.pathsep)
os.environ["PYTHONPATH"] = os.pathsep.join(path for path in paths if path != here)
from pip._vendor.packaging import markers
values = dict(markers.default_environment(), **${JSON.stringify(markers)})
markers.default_environment = values.copy
`;
}

/** Warns if pip has compiled a package in the folder `packages`. Throws FAILED_PRECONDITION for another platform. */
export function checkCompiled(packages: string, target: TargetCommands, tell: (line: string) => void): void {
  // No index serves a wheel with the plain tag `linux`.
  const ownTag = target.env["GOOS"] === "darwin" ? /^Tag: .*-linux_/m : /^Tag: .*-(?:linux|macosx)_/m;
  const compiled = namesIfReadable(packages)
    .filter((name) => name.endsWith(".dist-info") && ownTag.test(textIfReadable(join(packages, name, "WHEEL")) ?? ""))
    .map((name) => name.replace(/\.dist-info$/, "")).join(", ");
  if (compiled === "") return;
  if (!target.isForeign) {
    return tell(`warning: pip has compiled ${compiled} on this machine. Each node needs the libraries that it uses`);
  }
  throw new CellError(
    "FAILED_PRECONDITION",
    `[cell] build: ${compiled} has no wheel for the nodes' Python and platform, and this machine could build none ` +
      "that fits. Use a version with wheels (such as NAME-binary), or use an image",
  );
}
