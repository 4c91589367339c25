import { expect, test } from "bun:test";
import { withSecretWords } from "./secret_placeholder.ts";

const HOSTILE = `a b'c"d$HOME;\`e\`\\*\n`;

test.each([
  "printf %s {secret:A}",
  "printf %s '{secret:A}'",
  'printf %s "{secret:A}"',
  "true '{secret:A}' {secret:A}; printf %s {secret:A}",
])("a shell does not interpret the secret in %s", (script) => {
  expect(Bun.spawnSync(withSecretWords(["sh", "-ec", script], { A: HOSTILE })).stdout.toString()).toBe(HOSTILE);
});

test("a word that is no script gets the bare value", () => {
  expect(withSecretWords(["sh", "-c", "exec $0", "-p{secret:A}"], { A: HOSTILE }).at(-1)).toBe(`-p${HOSTILE}`);
});

test("where quotes do not work, only a plain value is inserted", () => {
  const words = ["/bin/sh", "-c", "cat <<E\n{secret:A}\nE"];
  expect(withSecretWords(words, { A: "x9-_/+=" })[2]).toBe("cat <<E\nx9-_/+=\nE");
  expect(() => withSecretWords(words, { A: HOSTILE })).toThrow(/^(?!.*HOME).*"\$A"/s);
});
