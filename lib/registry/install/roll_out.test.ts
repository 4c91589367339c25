import { expect, test } from "bun:test";
import { CellError, OutcomeError } from "../../base/mod.ts";
import type { DeployAnswer, InstallRequest, NamedRelease } from "../../service/agent_api/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { rollOut } from "./roll_out.ts";

function releaseOf(name: string, release: number): InstallRequest & NamedRelease {
  const origin = { authority: "alice", service: name, release, aliases: {} };
  return { name, package: `${name}/${release}`, species: "", origin, parallel: false };
}

/** A node with the first releases of ledger and shop. Each call of `deploy` and each warning becomes a line. */
function nodeWith(previewError?: CellError, failing?: string) {
  const before: NamedRelease[] = [releaseOf("ledger", 1), releaseOf("shop", 1)];
  const present = [...before];
  const lines = [] as string[];
  const agent = {
    previewInstall: () => previewError ? Promise.reject(previewError) : Promise.resolve([]),
    origins: () => Promise.resolve(present),
    async *follow(name: string) {
      if (name === failing) throw new OutcomeError("no start", 1);
      yield present.push(releaseOf(name, 2));
    },
  } as unknown as AgentClient;
  const deploy = (_: AgentClient, requests: InstallRequest[]): Promise<DeployAnswer[]> => {
    lines.push(requests.map(({ name }) => name).join(" "));
    if (requests.some(({ name }) => name === failing)) return Promise.reject(new OutcomeError("no start", 1));
    return Promise.resolve(
      requests.map(({ name }) => ({ service: name, release: 2, action: "swapping", species: "" })),
    );
  };
  const update = (...stages: string[][]) =>
    rollOut(agent, stages.map((names) => names.map((name) => releaseOf(name, 2))), before, {
      deploy,
      warn: (line) => lines.push(line),
    });
  return { update, lines };
}

test("a name of a later stage that is taken changes no service", async () => {
  const { update, lines } = nodeWith(new CellError("ALREADY_EXISTS", "taken"));
  await expect(update(["ledger"], ["tax"])).rejects.toThrow("taken");
  expect(lines).toEqual([]);
});

test("a failure waits for the other trials of its stage, and names those that pass", async () => {
  const { update, lines } = nodeWith(undefined, "ledger");
  await expect(update(["ledger", "shop"], ["front"])).rejects.toThrow("no start");
  expect(lines).toEqual(["ledger shop", "the installation stopped. Changed: shop. Not changed: ledger, front"]);
});
