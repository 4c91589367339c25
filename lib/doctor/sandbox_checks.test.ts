import { expect, test } from "bun:test";
import { examineLimits, type LimitFacts } from "./cgroup_limits_check.ts";
import { examineLandlock, examineSandbox, type SandboxFacts } from "./sandbox_check.ts";

const DEBIAN: SandboxFacts = {
  platform: "linux",
  distributions: ["debian"],
  bwrap: "/usr/bin/bwrap",
  problem: undefined,
  networkProblem: undefined,
  hasSize: true,
  deviceGap: undefined,
  isAppArmorStrict: false,
  closingSysctl: undefined,
  isContainer: false,
  landlockAbi: 6,
  isLandlockSwitchedOff: false,
};
const REFUSED = { ...DEBIAN, problem: "bubblewrap fails here (bwrap: setting up uid map: Permission denied)" };
const MISSING = { ...DEBIAN, bwrap: null, problem: "bubblewrap (bwrap) is not installed" };
const UNIT: LimitFacts = {
  platform: "linux",
  delegation: { folder: "/sys/fs/cgroup/cell", controllers: ["memory", "cpu", "pids"] },
  hasAgent: true,
  bootOptions: [],
  isMissed: false,
};

test("a machine with everything gets no advice", () => {
  for (const finding of [examineSandbox(DEBIAN), examineLandlock(DEBIAN), examineLimits(UNIT)]) {
    expect(finding).toEqual({ status: "ok", found: expect.any(String) });
  }
});

test("Ubuntu 24.04 gets a profile for bwrap alone, and never the sysctl", () => {
  const { status, found, advice } = examineSandbox({ ...REFUSED, isAppArmorStrict: true });
  expect(status).toBe("warn");
  expect(found).toMatch(/^only Landlock.*uid map: Permission denied/);
  expect(advice).toContain('profile bwrap "/usr/bin/bwrap" flags=(unconfined) {\n    userns,\n  }');
  expect(advice).not.toMatch(/sysctl|apparmor_restrict/);
});

test.each<[string, SandboxFacts, string]>([
  ["Alpine", { ...MISSING, distributions: ["alpine"] }, "`apk add bubblewrap`"],
  ["a relative of Debian", { ...MISSING, distributions: ["raspbian", "debian"] }, "apt install bubblewrap"],
  ["an unknown distribution", { ...MISSING, distributions: [] }, "install the package bubblewrap"],
  ["a container", { ...REFUSED, isContainer: true, isAppArmorStrict: true }, "rely on Landlock"],
  ["a kernel with user namespaces off", { ...REFUSED, closingSysctl: "a.b=1" }, "sudo sysctl a.b=1"],
  ["macOS", { ...MISSING, platform: "darwin" }, "on Linux"],
])("%s is told how to get a sandbox", (_, facts, advice) => {
  expect(examineSandbox(facts)).toMatchObject({ status: "warn", advice: expect.stringContaining(advice) });
});

test("the advice for bubblewrap does not stop the agent, which `cell up` cannot start after `cell setup`", () => {
  expect(examineSandbox(MISSING).advice).toContain("`cell restart nucleus`");
});

test("the gaps of Landlock are a warning only where it is the sandbox", () => {
  const found = expect.stringMatching(/ABI 3: .*signals/);
  expect(examineLandlock({ ...DEBIAN, landlockAbi: 3 })).toMatchObject({ status: "ok", found });
  expect(examineLandlock({ ...MISSING, landlockAbi: 3 })).toMatchObject({ status: "warn", found });
  expect(examineSandbox({ ...MISSING, landlockAbi: 0 }).found).toStartWith("none");
});

test("a kernel that is built without Landlock is sent to bubblewrap, and only another one to the boot option", () => {
  const { found, advice } = examineLandlock({ ...MISSING, landlockAbi: 0 });
  expect(found).toContain("built without it");
  expect(advice).toStartWith("use bubblewrap");
  expect(advice).not.toMatch(/lsm=|5\.13/);
  expect(examineLandlock({ ...MISSING, landlockAbi: 0, isLandlockSwitchedOff: true }).advice).toContain("lsm=");
});

test.each<[Partial<SandboxFacts>, string, string]>([
  [{ hasSize: false }, "ok", "files in /tmp"],
  [{ networkProblem: "bubblewrap fails here (loopback)" }, "warn", "without a network"],
  [{ deviceGap: "the agent is root" }, "warn", "the agent is root"],
])("a bubblewrap that works with %j says what it lacks", (facts, status, found) => {
  expect(examineSandbox({ ...DEBIAN, ...facts })).toMatchObject({ status, found: expect.stringContaining(found) });
});

test("Raspberry Pi OS is told to switch the memory controller on", () => {
  const delegation = { folder: "/cell", controllers: ["cpu", "pids"] } as const;
  const { found, advice } = examineLimits({ ...UNIT, delegation, bootOptions: ["cgroup_disable=memory"] });
  expect(found).toMatch(/cgroup_disable=memory: the agent watches memory$/);
  expect(advice).toMatch(/^add `cgroup_enable=memory` to .*cmdline\.txt/);
});

test("a missing delegation is a warning once a service has limits", () => {
  const facts: LimitFacts = { ...UNIT, delegation: { controllers: [], problem: "not delegated" } };
  const told = {
    found: expect.stringContaining("CPU is not limited"),
    advice: expect.stringContaining("Delegate=yes"),
  };
  expect(examineLimits(facts)).toEqual({ status: "ok", ...told });
  expect(examineLimits({ ...facts, isMissed: true })).toEqual({ status: "warn", ...told });
});
