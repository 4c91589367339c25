/** The other stories prove something only if their disks do lose writes, and their checks do find mistakes. */
import { expect, test } from "bun:test";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { Machine } from "../../harness/mod.ts";
import { BankHistory, type Call } from "./bank_history.ts";
import { lacksDataStage } from "./data_stage.ts";
import { LoopDisk } from "./loop_disk.ts";

test.skipIf(lacksDataStage())("a power cut keeps a synced file, and drops another", async () => {
  await using machine = new Machine();
  mkdirSync(machine.home);
  await using disk = new LoopDisk(machine.home);
  await disk.format();
  const synced = machine.write("home/synced", "kept");
  await Bun.$`sync ${synced}`;
  const unsynced = machine.write("home/unsynced", "lost");
  await disk.cutPower();
  await disk.restorePower();
  expect([readFileSync(synced, "utf8"), existsSync(unsynced)]).toEqual(["kept", false]);
});

test.each([
  ["transfers are lost", { ledger: [] }],
  ["made twice", { ledger: [1, 1] }],
  ["the bank is not linearizable", { balances: [0, 0, 0, 0] }],
  ["the register is not linearizable", { read: 0 }],
])("the check finds: %s", async (violation, wrong) => {
  const answers: Record<string, unknown> = { transfer: 1, ledger: [1], balances: [0, -1, 0, 1], read: 2 };
  const call: Call = async <T>(method: string) => answers[method] as T;
  const history = new BankHistory(0);
  await history.transfer(call);
  await history.write(call);
  expect(await history.findViolation(call)).toBeUndefined();
  Object.assign(answers, wrong);
  expect(await history.findViolation(call)).toContain(violation);
});
