import { expect, test } from "bun:test";
import { HostShell } from "./host_shell.ts";
import { type PackageFacts, planPackages, runOptionalSteps } from "./packages.ts";

const NEW: PackageFacts = {
  packageManager: "dnf",
  missingPackages: "bubblewrap\nslirp4netns",
  restrictedBwrap: "/usr/bin/bwrap",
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

test("a failed step is a warning with its reason, and the next step runs", async () => {
  const steps = ["a", "b"].map((title) => ({ title, script: `echo no ${title} >&2; false`, remedy: "Retry" }));
  expect(await runOptionalSteps({ runAsRoot: (script) => new HostShell().run(script) }, steps)).toEqual(
    ["a", "b"].map((name) => expect.stringContaining(`could not ${name} (on this machine: no ${name}). Retry`)),
  );
});
