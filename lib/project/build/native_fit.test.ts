import { expect, test } from "bun:test";
import { machineLabels, NODE_PLATFORMS, platformConditions, unmetText } from "../../base/mod.ts";
import { type BuildTarget, joinTargets, misfitOf, targetCommands } from "./mod.ts";

const BOARD: BuildTarget = {
  nodes: ["attic"],
  platform: "linux-arm64-glibc",
  glibc: "2.36",
  python: { version: "3.11" },
  node: { version: "20.1.0", abi: "115" },
};
const LAPTOP: BuildTarget = { nodes: ["laptop"], platform: "darwin-arm64", node: { version: "22.1.0" } };

test.each([
  [{ platforms: ["darwin-arm64"] }, "darwin-arm64, and attic needs linux-arm64-glibc"],
  [{ platforms: ["linux-arm64-musl"] }, "linux-arm64-musl, and attic needs linux-arm64-glibc"],
  [{ python: "3.12" }, "Python 3.12, and attic has 3.11"],
  [{ nodeAbi: "127" }, "NODE_MODULE_VERSION 127, and attic has Node 20.1.0 with 115"],
  [{ glibc: "2.38" }, "glibc 2.38, and attic has 2.36"],
])("a file with %j does not fit a board, unless another file does", (needs, text) => {
  const fitting = { platforms: ["linux-arm64"], python: "3.11", nodeAbi: "115", glibc: "2.4" };
  const code = { owner: "fast", isRequired: true, files: [{ ...fitting, ...needs }] };
  expect(misfitOf(code, BOARD)).toBe(`fast has native files for ${text}`);
  expect(misfitOf({ ...code, files: [...code.files, fitting] }, BOARD)).toBeUndefined();
});

test("the nodes of a platform share a target with their oldest versions, and need the same Python", () => {
  const older = { ...BOARD, nodes: ["cellar"], glibc: "2.9", python: { version: "3.9" } };
  expect(joinTargets([BOARD, older, LAPTOP], false)).toMatchObject([LAPTOP, {
    nodes: ["attic", "cellar"],
    glibc: "2.9",
  }]);
  expect(() => joinTargets([BOARD, older], true)).toThrow("cellar has 3.9");
});

test("placeholders and variables describe the target, and other braces stay", () => {
  const { commands, env } = targetCommands(
    [["{platform}", "{python_platform}", "${arch} {x} {python}"]],
    BOARD,
    LAPTOP,
  );
  expect(commands).toEqual([["linux/arm64", "aarch64-manylinux_2_36", "${arch} {x} 3.11"]]);
  expect(env).toMatchObject({ GOOS: "linux", npm_config_libc: "glibc", npm_config_target: "20.1.0" });
  expect(() => targetCommands([["{python}"]], LAPTOP, LAPTOP)).toThrow("found no version of python");
});

test("conditions select any set of platforms", () => {
  for (let bits = 0; bits < 2 ** NODE_PLATFORMS.length; bits++) {
    const wanted = NODE_PLATFORMS.filter((_, index) => bits >> index & 1);
    const conditions = platformConditions(wanted);
    expect(NODE_PLATFORMS.filter((one) => !unmetText(conditions, machineLabels(one, [])))).toEqual(wanted);
  }
});
