import { expect, test } from "bun:test";
import type { HostShell } from "./host_shell.ts";
import { runDoctor } from "./run_doctor.ts";

const STARTING = "warn  placement         not as asked for: consensus";

function hostPrinting(...outputs: string[]): Pick<HostShell, "runAsRoot"> {
  return { runAsRoot: () => Promise.resolve(`0\n${outputs.shift()}`) };
}

test.each([
  [false, STARTING, "warn  multicast         no interface carries it"],
  [true, '[{"name":"services","status":"warn"}]', '[{"name":"services","status":"ok"}]'],
])("after a join, the doctor runs again until the services have started (JSON: %p)", async (isJson, first, second) => {
  expect((await runDoctor(hostPrinting(first, second), { isJson, hasJoined: true })).lines).toEqual([second]);
});

test("without a join, a warning about services is shown at once", async () => {
  expect((await runDoctor(hostPrinting(STARTING), { isJson: false, hasJoined: false })).lines).toEqual([STARTING]);
});
