import { expect, test } from "bun:test";
import { LoginOutput } from "./login_output.ts";
import { SUDO_END } from "./sudo_password.ts";

const SUDO_PROMPT = "password:";

test.each([
  ["in one chunk", [`${SUDO_END}\n${SUDO_PROMPT}`]],
  ["in pieces", [...`${SUDO_END}\n${SUDO_PROMPT}`]],
  ["after long output", [`${SUDO_END}\n${"x".repeat(10_000)}`, SUDO_PROMPT]],
])("a prompt gets no password once sudo has ended, %s", (_, chunks) => {
  const output = new LoginOutput("vps", SUDO_PROMPT);
  output.add("stderr", SUDO_PROMPT);
  expect(output.takeSudoPrompt()).toBe(true);
  for (const chunk of chunks) output.add("stderr", chunk);
  expect(output.takeSudoPrompt()).toBe(false);
  expect(output.end(output.reason())).toEqual([]);
});
