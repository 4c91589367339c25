import { expect, test } from "bun:test";
import { MIB, shellText } from "../../lib/base/mod.ts";
import { HostShell } from "./host_shell.ts";

test("quoted text and input reach a script unchanged", async () => {
  const text = 'it\'s "$HOME" `id` \\n \\c %s ü\n\tend';
  expect(await new HostShell().run(`printf %s ${shellText(text, "sh")}; cat`, Buffer.from(text))).toBe(text + text);
});

test("a script ends at its first failure, also with unread input, and its last line is the error", async () => {
  const running = new HostShell().run("echo no room >&2; false; echo later >&2", new Uint8Array(8 * MIB));
  await expect(running).rejects.toThrow("on this machine: no room");
});
