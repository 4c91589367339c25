import { expect, test } from "bun:test";
import { symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eachInFolder } from "../../lib/base/testing/mod.ts";
import { HostShell } from "./host_shell.ts";
import { type PackageFacts, planLateSteps, planPackages, runOptionalSteps } from "./packages.ts";

let folder: string;
eachInFolder((made) => folder = made);

const NEW: PackageFacts = {
  packageManager: "dnf",
  missingPackages: "bubblewrap\nslirp4netns",
  missingBuilders: "",
  lacksIds: "",
  restrictedBwrap: "/usr/bin/bwrap",
  confinedBwrap: "",
  unit: "",
  homeFiles: "",
  runningHomes: "",
};

test("a new machine gets the packages and the profile that it lacks", () => {
  const titles = (facts: Partial<PackageFacts>): string[] =>
    planPackages({ ...NEW, ...facts }).map(({ title }) => title);
  const profile = expect.stringContaining("AppArmor");
  expect(titles({})).toEqual(["install bubblewrap with dnf", "install slirp4netns with dnf", profile]);
  expect(titles({ packageManager: "" })).toEqual([profile]);
  expect(titles({ missingPackages: "", restrictedBwrap: "" })).toEqual([]);
});

test.each(["unit", "homeFiles", "runningHomes"])("a machine with %s keeps its sandbox", (fact) => {
  expect(planPackages({ ...NEW, [fact]: "present" })).toEqual([]);
});

test("a machine whose profile denies capabilities gets a copy of bubblewrap, unless it stays without one", () => {
  const confined = { ...NEW, restrictedBwrap: "", confinedBwrap: "/etc/apparmor.d/bwrap-userns-restrict" };
  const machines = [NEW, confined, { ...confined, unit: "x", missingPackages: "" }, { ...confined, unit: "x" }];
  expect(machines.map((facts) => planLateSteps(facts).length)).toEqual([0, 1, 1, 0]);
});

test("a machine with a node gets buildah and subordinate ids too, unless it stays without a sandbox", () => {
  const lacking = { ...NEW, unit: "x", missingBuilders: "buildah\ncrun", lacksIds: "/etc/subuid" };
  expect(planLateSteps(lacking)).toEqual([]);
  expect(planLateSteps({ ...lacking, missingPackages: "" }).map(({ title }) => title)).toEqual([
    "install buildah crun with dnf, to build Dockerfiles",
    "give the user cell subordinate ids, to build Dockerfiles",
  ]);
});

test("a failed step is a warning with its reason, and the next step runs", async () => {
  const steps = ["a", "b"].map((title) => ({ title, script: `echo no ${title} >&2; false`, remedy: "Retry" }));
  expect(await runOptionalSteps({ runAsRoot: (script) => new HostShell().run(script) }, steps)).toEqual(
    ["a", "b"].map((name) => expect.stringContaining(`could not ${name} (on this machine: no ${name}). Retry`)),
  );
});

test("apt's update is repeated while its lists are locked, but not for a broken source", () => {
  const programs = {
    "apt-get": `if [ $1 = install ]; then [ -e lists ]; exit; fi
      if [ -e waited ]; then : > lists; echo "E: Failed to fetch"; else echo "E: Could not get lock"; fi >&2; exit 100`,
    sleep: "[ ! -e waited ] || kill $PPID; : > waited; echo slept",
    timeout: 'shift; exec "$@"',
  };
  for (const [name, text] of Object.entries(programs)) {
    writeFileSync(join(folder, name), `#!/bin/sh\n${text}`, { mode: 0o700 });
  }
  symlinkSync(Bun.which("grep")!, join(folder, "grep"));
  const { script } = planPackages({ ...NEW, packageManager: "apt-get" })[0]!;
  const { exitCode, stdout } = Bun.spawnSync(["/bin/sh", "-euc", script], { cwd: folder, env: { PATH: folder } });
  expect([exitCode, stdout.toString()]).toEqual([0, "slept\n"]);
});
