import { expect, spyOn, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { TestHome } from "../../lib/service/testing/mod.ts";
import { destinationOf, Ssh, THIS_MACHINE } from "./ssh.ts";
import { SET_SUDO_PROMPT } from "./sudo_password.ts";

test.skipIf(lacksTools("ssh")).each([
  ["pi@vps", "vps", 22],
  ["pi@vps:2222", "vps", 2222],
  ["ssh://pi@vps:2222", "vps", 2222],
  ["pi@2001:db8::1", "2001:db8::1", 22],
  ["pi@[2001:db8::1]", "2001:db8::1", 22],
  ["pi@[2001:db8::1]:2222", "2001:db8::1", 2222],
  ["ssh://pi@[2001:db8::1]:2222", "2001:db8::1", 2222],
])("ssh reads %s as %s at port %d", (host, name, port) => {
  // With -G, ssh prints its settings and connects to nothing.
  const { stdout } = Bun.spawnSync(["ssh", "-G", "-F", "/dev/null", ...destinationOf(host)]);
  expect(stdout.toString().split("\n")).toEqual(
    expect.arrayContaining(["user pi", `hostname ${name}`, `port ${port}`]),
  );
});

test.each([
  ["echo Log in as ubuntu; echo Warning: Permanently added vps >&2; exit 142", "machine: Log in as ubuntu"],
  ["echo Expired; echo Banner >&2; echo Closed >&2; exit 1", "Closed (the login also said: Expired Banner)"],
  ["echo 'Permission denied (publickey).' >&2; exit 255", "(publickey). Get this login to work first: ssh "],
  ["echo Only git here", "its login ran another command than cell: Only git here"],
  ["echo sudo: sorry, you must have a tty to run sudo >&2; exit 1", "Defaults:USER !requiretty"],
  ["printf '\\0cell ssh-server\\0'", "this ssh key gets no shell"],
])("the error of the login `%s` has its words", async (login, words) => {
  await expect(new Ssh(THIS_MACHINE, login).untilGreeting("hello")).rejects.toThrow(words);
});

test("a forced command cannot ask for sudo's password", async () => {
  // This command does not get the prompt, just as one that a key forces in place of Cell's.
  const ssh = new Ssh(THIS_MACHINE, "echo cell-sudo-password: >&2; echo No answer >&2; exit 1");
  await expect(ssh.untilGreeting("hello")).rejects.toThrow("No answer (the login also said: cell-sudo-password:)");
});

test("each command has a prompt of its own", async () => {
  const prompt = (): Promise<string> =>
    new Ssh(THIS_MACHINE, `${SET_SUDO_PROMPT}; echo $cell_prompt`).process.stdout.text();
  expect(await prompt()).not.toBe(await prompt());
});

test("a login as a user who needs no sudo cannot ask for its password", async () => {
  await using place = new TestHome();
  const path = join(place.folder, "ssh");
  const script = `case "$*" in -G*) echo user cell;; *) echo "$*" | grep -o 'cell-sudo-.*:' >&2; exec cat;; esac`;
  writeFileSync(path, `#!/bin/sh\n${script}`, { mode: 0o755 });
  using _which = spyOn(Bun, "which").mockReturnValue(path);
  const ssh = new Ssh("alias", SET_SUDO_PROMPT);
  await using _process = ssh.process;
  await expect(ssh.untilGreeting("hello", { userWithoutSudo: "cell" })).rejects.toThrow("the user cell needs none");
});
