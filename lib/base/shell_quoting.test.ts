import { expect, test } from "bun:test";
import { type ShellQuote, shellText } from "./shell_quoting.ts";

const TEXT = "a$(b)`c`;'\"!\\~ {d,e}*\n\x1b\x85\u202eß🙂 f\x01";

test("bash reads text back as it was, outside of quotes and in each of them", () => {
  for (const quote of ["", "'", '"', "$'"] as ShellQuote[]) {
    const word = `${quote}${shellText(TEXT, quote)}${quote.slice(-1)}`;
    expect(word, word).not.toMatch(/[\p{Cc}\u202e]/u);
    const { stdout } = Bun.spawnSync(["bash", "-c", `printf %s ${word}`], { env: { LC_ALL: "C" } });
    expect(stdout.toString(), word).toBe(TEXT);
  }
});

test("sh reads a word of a script back as it was, also an empty one", () => {
  const { stdout } = Bun.spawnSync(["sh", "-c", `printf '<%s>' ${shellText(TEXT, "sh")} ${shellText("", "sh")}`]);
  expect(stdout.toString()).toBe(`<${TEXT}><>`);
});

test("plain words stay as they are", () => {
  expect(shellText("name=Größe,a/b.c:d@e%f+g-h")).toBe("name=Größe,a/b.c:d@e%f+g-h");
});
