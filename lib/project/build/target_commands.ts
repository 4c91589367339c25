/** Describes a target in the terms of the tools that install dependencies. */
import { CellError } from "../../base/mod.ts";
import type { BuildTarget } from "./build_target.ts";

/** A shell's `${arch}` is no placeholder. */
const PLACEHOLDER = /(?<!\$)\{(os|arch|libc|goarch|platform|python|python_platform|node)\}/g;
/** The minor versions of glibc that uv knows as platforms, the newest first. */
const UV_GLIBC_MINORS = [39, 38, 37, 36, 35, 34, 33, 32, 31, 28, 17];
/** The glibc of Debian 10 and RHEL 8 stands for an unknown one. */
const ASSUMED_GLIBC = "2.28";
/**
 * Node runs this before each program of an install for another platform. Yarn has no option for a platform. And
 * node-gyp-build would load the other platform's addon as a test, fail, and compile one for this machine.
 */
const NODE_PRELOAD = String.raw`const { argv: [, program = ""], env } = process;
if (/\/yarn[^/]*$/.test(program)) {
  Object.defineProperties(process, { arch: { value: env.npm_config_cpu }, platform: { value: env.npm_config_os } });
}
if (program.includes("node-gyp-build")) for (const name of ["npm_config_arch", "npm_config_platform"]) delete env[name];`;

/** A program and its arguments. */
export type Command = readonly string[];

/** The commands of a build for one target, and the variables that they get. */
export interface TargetCommands {
  readonly commands: readonly Command[];
  readonly env: Readonly<Record<string, string>>;
  /** Whether the target has another platform than this machine. */
  readonly isForeign?: boolean;
}

/** Returns the names of the placeholders in some commands. */
export function placeholdersIn(commands: readonly Command[]): string[] {
  return commands.flat().flatMap((word) => [...word.matchAll(PLACEHOLDER)].map(([, name]) => name!));
}

/**
 * Fills in the placeholders for a build on the machine `own`. Throws FAILED_PRECONDITION if one stands for the version
 * of an interpreter that the target lacks.
 */
export function targetCommands(commands: readonly Command[], target: BuildTarget, own: BuildTarget): TargetCommands {
  const [os = "", arch = "", libc = ""] = target.platform.split("-");
  const goarch = arch === "x64" ? "amd64" : arch;
  const { uv, pip } = pythonPlatforms(target);
  const python = target.python?.version;
  const node = target.node?.version;
  const values = { os, arch, libc, goarch, platform: `${os}/${goarch}`, python, python_platform: uv, node };
  const valueOf = (_: string, name: keyof typeof values): string => {
    if (values[name] !== undefined) return values[name];
    throw new CellError(
      "FAILED_PRECONDITION",
      `[cell] build: found no version of ${name} for the service on ${target.nodes.join(", ")}. ` +
        `Install one there that the project supports, or write the version in place of {${name}}. ` +
        `Without an image, on Debian or Ubuntu: sudo apt install ${name === "node" ? "nodejs" : "python3"}`,
    );
  };
  const isForeign = target.platform !== own.platform;
  const isOtherNode = node !== undefined && node.split(".")[0] !== own.node?.version.split(".")[0];
  // npm reads the first three, prebuild-install the next two, and node-pre-gyp the rest. Both take `target`, with which
  // node-gyp would download headers even for this machine's Node.
  const npm = {
    ...isForeign &&
      { os, cpu: arch, libc, platform: os, arch, target_platform: os, target_arch: arch, target_libc: libc },
    ...isOtherNode && { target: node },
  };
  return {
    commands: commands.map((command) => command.map((word) => word.replace(PLACEHOLDER, valueOf))),
    isForeign,
    env: {
      GOOS: os,
      GOARCH: goarch,
      CGO_ENABLED: "0",
      PIP_PLATFORM: pip.join(" "),
      PIP_ONLY_BINARY: ":all:",
      ...Object.fromEntries(Object.entries(npm).map(([name, value]) => [`npm_config_${name}`, value])),
      ...isForeign && { NODE_OPTIONS: `--import=data:text/javascript;base64,${btoa(NODE_PRELOAD)}` },
    },
  };
}

/** Returns uv's name of a platform, and all tags of its wheels: pip does not derive the older tags from a newer one. */
function pythonPlatforms({ platform, glibc = ASSUMED_GLIBC }: BuildTarget): { uv: string; pip: string[] } {
  const [os, arch, libc] = platform.split("-");
  const cpu = arch === "x64" ? "x86_64" : "aarch64";
  if (os === "darwin") return { uv: `${cpu}-apple-darwin`, pip: [`macosx_13_0_${arch === "x64" ? cpu : arch}`] };
  if (libc === "musl") {
    return { uv: `${cpu}-unknown-linux-musl`, pip: [`musllinux_1_2_${cpu}`, `musllinux_1_1_${cpu}`] };
  }
  const minor = Number(glibc.split(".")[1]);
  const tags = Array.from({ length: minor }, (_, age) => `manylinux_2_${minor - age}_${cpu}`);
  const known = UV_GLIBC_MINORS.find((one) => one <= minor) ?? minor;
  return { uv: `${cpu}-manylinux_2_${known}`, pip: [...tags, `manylinux2014_${cpu}`] };
}
