import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { packRelease } from "../../scripts/release_archive.ts";
import { Machine } from "../../test/harness/mod.ts";
import { findBinary, PLATFORM_SCRIPT } from "./find_binary.ts";
import { HostShell } from "./host_shell.ts";

test("the platform that the script finds is that of a program which runs here", async () => {
  const platform = (await new HostShell().run(PLATFORM_SCRIPT)).trim();
  expect(findBinary(platform, process.execPath).source).toBe(process.execPath);
});

test.skipIf(lacksTools("xz"))("a release has the binary for a platform, or the error names its build", async () => {
  await using machine = new Machine();
  const program = Buffer.alloc(512);
  program.write("\x7fELF");
  program.writeUInt16LE(183, 18);
  program.write("/lib/ld-musl-aarch64.so.1", 100);
  const file = `${machine.folder}/cell`;
  writeFileSync(file, program);
  machine.write("SHA256SUMS", await packRelease(file, "linux-arm64-musl", machine.folder));
  for (const from of [machine.folder, file]) {
    expect(program.equals(findBinary("linux-arm64-musl", from).bytes)).toBe(true);
  }
  for (const from of [machine.folder, file, undefined]) {
    expect(() => findBinary("linux-arm64", from)).toThrow("`make release PLATFORMS=linux-arm64`");
  }
  expect(() => findBinary("linux-32bit")).toThrow("64-bit");
  machine.write("SHA256SUMS", "");
  expect(() => findBinary("linux-arm64-musl", machine.folder)).toThrow("damaged");
});
