import { expect, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import { until } from "../harness/mod.ts";
import { lacksSystemdMachine, SystemdMachine } from "../setup/fixtures/systemd_machine.ts";
import { NOTES } from "./fixtures.ts";

const PLACE = "/var/backup";

test.skipIf(lacksSystemdMachine())("setup restores a burnt server, and so does root's cell restore", async () => {
  await using vps = new SystemdMachine();
  await vps.booted();
  const cell = async (...args: string[]): Promise<string> => {
    const { exit, stdout, stderr } = await vps.cell(...args);
    expect(exit, stderr).toBe(0);
    return stdout + stderr;
  };
  expect(await cell("setup", "root@vps", "--no-packages")).toContain("There is no backup yet: cell backup --to");
  vps.laptop.write("notes/notes.ts", NOTES);
  vps.laptop.write("notes/cell.toml", "[cell.data]");
  await cell("deploy", "notes", "--observe", "0", "--remote", "root@vps");
  await vps.shell(`cell call notes add 7; install -d -o cell ${PLACE}`);
  const [key] = /^(?:[0-9a-f]{8}-?){5}$/m.exec(await cell("backup", "--to", PLACE, "--remote", "root@vps"))!;
  expect(await cell("setup", "root@vps", "--no-packages")).not.toContain("no backup");
  const refused = await vps.shell(`CELL_BACKUP_KEY=${key} cell restore ${PLACE} --yes 2>&1 || true`);
  expect(refused).toContain("this machine runs consensus and notes");

  await cell("setup", "root@vps", "--remove");
  await vps.shell("rm -rf /var/lib/cell");
  await using terminal = vps.atTerminal(`exec "$0" setup root@vps --no-packages --restore ${PLACE}`);
  for (const [question, answer] of [["(not shown)", key], ["Go on?", "y"]]) {
    await until(() => terminal.sent.includes(question!), () => `"${question}" after ${terminal.sent}`);
    terminal.press(`${answer}\r`);
  }
  expect(await terminal.exited(), terminal.sent).toBe(0);
  expect(terminal.sent).toMatch(/notes +data of .*notes is up/s);
  expect(terminal.sent).not.toContain(key);
  await vps.reboot();
  await vps.until("cell call notes list | grep 7");

  await vps.shell(`cell down; CELL_BACKUP_KEY=${key} cell restore ${PLACE} --yes; cell call notes list | grep 7`);
}, 6 * MINUTE);
