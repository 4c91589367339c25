import { expect, test } from "bun:test";
import { CellError, MINUTE, MS, SECOND } from "../base/mod.ts";
import { eachOnSteadyClock } from "../base/testing/mod.ts";
import { home } from "../host/home/mod.ts";
import { TestHome } from "../service/testing/mod.ts";
import { AgentLink } from "./agent_link.ts";
import { fakeAgent } from "./testing/fake_agent.ts";
import { parseWorkerArguments } from "./worker_arguments.ts";

const WORKER = parseWorkerArguments(["hello", "1", "1", "package"]);
const clock = eachOnSteadyClock();

test("a worker asks for its name again if the machine has slept through its patience", async () => {
  await using _place = new TestHome();
  let requests = 0;
  await using _agent = await fakeAgent(home(), {
    takeName: () => {
      if (++requests > 1) return 101;
      clock.nowMs += 10 * MINUTE;
      throw new CellError("DEADLINE_EXCEEDED", "too late");
    },
  });
  const link = new AgentLink(WORKER, "species");
  expect(await link.takeName(30 * SECOND).finally(() => link.close())).toBe(101);
});

test("a worker gives up if no agent runs", async () => {
  await using _place = new TestHome();
  await expect(new AgentLink(WORKER, "species").takeName(40 * MS)).rejects.toThrow("the nucleus does not answer");
});
