import { expect, test } from "bun:test";
import { formatRecoveryKey, parseRecoveryKey } from "./recovery_key.ts";

const seed = Uint8Array.from({ length: 32 }, (_, index) => index);
const line = formatRecoveryKey(seed);
const parse = (text: string) => parseRecoveryKey(text, "key.txt");

test("a key is one line of 14 groups, and any seed comes back", () => {
  expect(line).toMatch(/^cell-recovery(-[0-9A-HJKMNP-TV-Z]{4}){14}$/);
  for (const one of [seed, new Uint8Array(32), new Uint8Array(32).fill(255)]) {
    expect(parse(formatRecoveryKey(one))).toEqual(one);
  }
});

test.each([
  ["with comments and CRLF", `# a key\r\n  # more\r\n${line}\r\n`],
  ["in lower case", line.toLowerCase()],
  ["with blanks and line breaks", line.replaceAll("-", " ").replace(/(.{40})/, "$1\n")],
  ["with the dashes and quotes of a word processor", `"${line.replaceAll("-", "–")}"`],
  ["without its prefix", line.slice("cell-recovery-".length)],
  ["with O for 0 and l for 1", line.replaceAll("0", "O").replaceAll("1", "l")],
])("a key that was typed %s is the same", (_, text) => {
  expect(parse(text)).toEqual(seed);
});

test("each wrong digit is noticed, and no error quotes the key", () => {
  for (let index = "cell-recovery-".length; index < line.length; index++) {
    if (line[index] === "-") continue;
    const wrong = line.slice(0, index) + (line[index] === "7" ? "8" : "7") + line.slice(index + 1);
    expect(() => parse(wrong)).toThrow(/^reading the recovery key in key.txt: it has a typing error[^0-9]*$/);
  }
});

test.each([
  ["", 'a line that begins with "cell-recovery"'],
  ["cell-AUAATfSgKBun0xztAzn", 'a line that begins with "cell-recovery"'],
  [line.slice(0, -5), "expected 56 letters and digits"],
  [`${line}\n${line}`, "expected 56 letters and digits"],
  [`${line.slice(0, -1)}U`, "group 14 has a character"],
])("%p is no key", (text, words) => {
  expect(() => parse(text)).toThrow(words);
});
