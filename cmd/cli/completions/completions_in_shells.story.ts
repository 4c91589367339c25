import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../../lib/base/testing/mod.ts";
import { COMMAND, CommandMachine, until } from "../../../test/harness/mod.ts";
import { PtyCommand } from "../../testing/pty_command.ts";

/** What a service may call its values, by the option that takes them. All of it is text, in every shell. */
const NAMES = {
  commands: "a$(touch ran) `touch ran`;touch ran",
  quotes: `it's "so" called'`,
  signs: "~root! \\n {a,b} * größe #",
  lines: "two\nlines",
};
/** Sent to a terminal, it would clear the screen, and turn around what follows. */
const STEERING = "x\x1b[2J\x9b2J\u202ey";
const ODD_NAME = "größe $(touch ran)";
const SAVED = join(import.meta.dir, "../../testing/saved_completions");

const ZSH = "PS1='$ '; autoload -U compinit; compinit -u -D\n";
const FISH = "function fish_prompt; echo '$ '; end; set -g fish_greeting; set -g fish_autosuggestion_enabled 0\n";
/** A shell with a script of completions: its name, its start-up file and the names that the script can be told. */
const SHELLS: [title: string, shell: string, startUp: string, names: (keyof typeof NAMES)[], takesControls: boolean][] =
  [
    ["bash", "bash", "PS1='$ '; source <(cell completions bash)", ["commands", "quotes", "signs", "lines"], true],
    ["zsh", "zsh", `${ZSH}source <(cell completions zsh)`, ["commands", "quotes", "signs", "lines"], true],
    ["fish", "fish", `${FISH}cell completions fish | source`, ["commands", "quotes", "signs", "lines"], false],
    [
      "bash, saved script",
      "bash",
      `PS1='$ '; source ${SAVED}/cell.bash`,
      ["commands", "quotes", "signs", "lines"],
      true,
    ],
  ];

let machine: CommandMachine;
beforeAll(async () => {
  machine = new CommandMachine();
  const fields = Object.entries({ ...NAMES, steering: STEERING })
    .map(([name, value]) => `${name}: ${JSON.stringify(value)} | "other"`);
  await machine.serve(
    "names.ts",
    `export function take(names: { ${fields.join("; ")}; ${JSON.stringify(ODD_NAME)}: number }): void {}`,
  );
  // It answers the shells, and writes down the words of all other commands.
  machine.write(
    "bin/cell",
    `#!/bin/sh
case $1 in __complete | completions) exec ${COMMAND.join(" ")} "$@" ;; esac
printf '%s\\0' "$@" end > "$HOME/words"\n`,
  );
  await machine.bash("chmod 755 bin/cell");
});
afterAll(async () => {
  await machine[Symbol.asyncDispose]();
});

function startShell(shell: string, startUp: string): PtyCommand {
  machine.write(".bashrc", startUp);
  machine.write(".zshrc", startUp);
  machine.write("fish/config.fish", startUp);
  const { folder } = machine;
  const env = {
    HOME: folder,
    ZDOTDIR: folder,
    XDG_CONFIG_HOME: folder,
    XDG_DATA_HOME: folder,
    LC_ALL: "C.UTF-8",
    PATH: `${folder}/bin:${process.env["PATH"]}`,
  };
  // The shell leads a session of its own, as on any terminal.
  return new PtyCommand(machine, ["-i"], { command: ["setsid", "--ctty", shell], env, columns: 400 });
}

for (const [title, shell, startUp, names, takesControls] of SHELLS) {
  test.skipIf(lacksTools(shell, "setsid"))(`${title}: Tab completes a word as the service called it`, async () => {
    await using terminal = startShell(shell, startUp);
    const words = join(machine.folder, "words");
    terminal.press("echo star''ted\r");
    await terminal.shows("started");
    for (const opening of ["NAME=", "'NAME=", 'NAME="']) {
      const completed = names.map((name) => `${opening.replace("NAME", name)}${NAMES[name][0]}\t`);
      rmSync(words, { force: true });
      terminal.press(`cell call names take ${completed.join("")}\r`);
      await until(() => existsSync(words) && readFileSync(words, "utf8").endsWith("end\0"), `words after ${opening}`);
      const expected = ["call", "names", "take", ...names.map((name) => `${name}=${NAMES[name]}`), "end"];
      expect(readFileSync(words, "utf8").split("\0").slice(0, -1), opening).toEqual(expected);
    }
    rmSync(words);
    terminal.press("cell call names take steering=x\t gr\t3\r");
    await until(() => existsSync(words) && readFileSync(words, "utf8").endsWith("end\0"), "words");
    expect(readFileSync(words, "utf8").split("\0").slice(3, -1)).toEqual([
      takesControls ? `steering=${STEERING}` : "steering=x",
      `${ODD_NAME}=3`,
      "end",
    ]);
    for (const control of ["\x1b[2J", "\x9b", "\u202e"]) expect(terminal.sent).not.toContain(control);
    expect(existsSync(join(machine.folder, "ran"))).toBe(false);
  });
}
