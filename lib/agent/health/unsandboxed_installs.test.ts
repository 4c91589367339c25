import { expect, test } from "bun:test";
import type { Supervisor } from "../supervisor/mod.ts";
import { unsandboxedInstalls } from "./unsandboxed_installs.ts";

/** The lines for a node with an installed service and one of the owner's. Their next start gets `next`. */
function linesFor(next: string, running?: string): string[] {
  const services = [{ name: "guest", releases: [{ marks: { origin: {} } }] }, {
    name: "own",
    releases: [{ marks: {} }],
  }];
  return unsandboxedInstalls({
    deployed: { all: () => services },
    sandboxes: { choose: () => ({ level: next }) },
    core: { instancesOf: (service: string) => running === undefined ? [] : [{ id: { service } }] },
    processes: { planOf: () => ({ level: running }) },
  } as unknown as Supervisor).map(({ text }) => text);
}

test("an installed service without a sandbox is named, also while it sleeps", () => {
  expect(linesFor("none")).toEqual([expect.stringMatching(/^guest .* without a sandbox.*cell doctor/)]);
  expect(linesFor("landlock", "landlock")).toEqual([]);
});

test("an instance that started before the machine had a sandbox is told to restart", () => {
  expect(linesFor("bubblewrap", "none")).toEqual([expect.stringContaining("cell restart guest")]);
});
