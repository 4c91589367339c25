import { expect, test } from "bun:test";
import { nativeCodeOf } from "./native_code.ts";

/** Returns a file that passes for a library of Linux on arm64, and has these symbols. */
function library(...symbols: string[]): string {
  return [`\x7fELF${"\0".repeat(14)}\xb7`.padEnd(256, "\0"), "libc.so.6", ...symbols, ""].join("\0");
}

test("native files are grouped by their dependency, and only modules without a fallback are required", () => {
  const files = Object.entries({
    "package.json": '{"optionalDependencies": {"fsevents": "*"}}',
    "node_modules/fsevents/fsevents.node": library(),
    "node_modules/sharp/package.json":
      '{"optionalDependencies": {"@img/sharp-linux-arm64": "", "@img/sharp-win32": ""}}',
    "node_modules/@img/sharp-linux-arm64/sharp.node": library("node_register_module_v127"),
    "node_modules/@img/sharp-win32/sharp.node": "MZ",
    "vendor/core/_core.cpython-312-aarch64-linux-gnu.so": library("GLIBC_2.4", "GLIBC_2.34"),
    "vendor/charset/md.abi3.so": library(),
    "vendor/charset/md.py": "",
    "bin/tool-linux-arm64": library(),
    "bin/tool-linux-x64": library(),
    "public/download": library(),
  }).map(([name, text]) => [`app/${name}`, Buffer.from(text, "latin1")] as const);
  expect(nativeCodeOf({ files: new Map(files) }, "public")).toMatchObject([
    { owner: "fsevents", isRequired: false },
    { owner: "sharp", isRequired: true, files: [{ nodeAbi: "127" }, { platforms: ["windows"] }] },
    { owner: "vendor/core/_core", isRequired: true, files: [{ python: "3.12", glibc: "2.34" }] },
    { owner: "vendor/charset/md", isRequired: false },
    { owner: "bin/tool-linux-arm64", isRequired: false, files: [{}, {}] },
  ]);
});
