import { answerWithin, CellError, counted, onNode, pollWithin, SECOND } from "../../lib/base/mod.ts";
import { warnOfNodes } from "../../lib/deploy/consequences/mod.ts";
import { findService } from "../../lib/deploy/rollout/mod.ts";
import { NUCLEUS, ownerOf } from "../../lib/host/home/mod.ts";
import type { NodeStatus } from "../../lib/service/agent_api/mod.ts";
import { connectToAgent, connectToServiceAgent, runningAgent } from "../../lib/service/agent_client/mod.ts";
import { type AnyCommand, createCommand } from "../command/command.ts";
import { downtimeNote } from "../deploy_output/downtime_note.ts";
import { printingContext } from "../deploy_output/print_event.ts";
import { warnOfNetwork, withNetwork } from "../observe/network_status_notes.ts";
import { assertAppOptions, orApp } from "../options/app_options.ts";
import { ON_NODE } from "../options/on_node_option.ts";
import { parseDeployedName } from "../options/service_name.ts";
import { isAppOperand } from "../remote/app_operand.ts";
import { stderrStyle } from "../terminal/color.ts";
import { say } from "../terminal/stderr.ts";
import { changeInstances } from "./change_service.ts";
import { printJson } from "../terminal/stdout.ts";

/**
 * The time that the agent has to drain the calls that it relays, re-execute its binary and adopt the running workers.
 * It allows for a board with a busy SD card.
 */
const EXECUTE_MS_MAX = 70 * SECOND;
/** The wait for findings. An agent that cannot give them is restarted all the same. */
const FINDINGS_MS_MAX = 3 * SECOND;

/** `cell restart` */
export function command(): AnyCommand {
  return createCommand("restart", {
    description: "Replace every instance of a deployed service by a fresh one. An old one ends after its calls, " +
      "and stays if the fresh one fails. A service with [cell.data], an image or a fixed port stops first, and pauses.",
    examples: [
      ["cell restart hello", "also starts a stopped or crash-looping service"],
      ["cell restart nucleus", "the agent executes its binary anew"],
    ],
    notes: "The agent keeps its pid and its workers: this is how a new binary is put to use\n" +
      "(`cell help guide upgrading`). A service restarts on all its nodes, or with --on\non one.",
  })
    .argument(
      "<service>",
      "a deployed service, nucleus, or . for this application",
      orApp((name) => name === NUCLEUS ? name : parseDeployedName(name)),
    )
    .option("-d, --detach", "do not wait until it is done")
    .option("--on <node>", ON_NODE)
    .option("--json", "print { services }")
    .action(async (service, { detach, on, json }, command) => {
      let services = [service];
      if (isAppOperand(service)) {
        assertAppOptions(command, ["detach"]);
        const { changeEachService } = await import("./app/each_service.ts");
        services = await changeEachService(service, {
          first: "callees",
          apply: (one) => restart(one, undefined, detach),
        });
      } else await restart(service, on, detach);
      if (json) await printJson({ services });
    });
}

async function restart(service: string, on: string | undefined, detach: true | undefined): Promise<void> {
  if (service === NUCLEUS) return await restartAgent(on, detach === true);
  await using target = await connectToServiceAgent(service, on);
  const up = await changeInstances(target, { service, change: "restart", on, detach });
  if (up === undefined) return say(`${service}: restarting${onNode(on)}`);
  const { agent } = target;
  const after = await findService(agent, service);
  const gap = await downtimeNote(agent, service, after?.gapMs ?? null);
  say(`${service}: restarted, ${counted(up, "instance")} up${onNode(on)}${gap}`);
  await warnOfNodes(printingContext(agent), service, after?.holders ?? []);
}

async function restartAgent(node: string | undefined, detach: boolean): Promise<void> {
  await using agent = await connectToAgent({ node });
  const before = await agent.status();
  const findings = await answerWithin(agent.findings().catch(() => []), FINDINGS_MS_MAX) ?? [];
  await agent.restart(NUCLEUS);
  for (const { code, text } of findings) {
    if (code === "setting-refused") say(`${stderrStyle().yellow("warn:")} ${text}`);
  }
  if (detach) return say(`nucleus: restarting${onNode(node)}`);
  const status = await withNetwork(await successorOf(before, node), node);
  const { pid, version, services } = status;
  const count = counted(services.length, "service");
  say(`nucleus: restarted, pid ${pid}, version ${version}, ${count} as before${onNode(node)}`);
  warnOfNetwork(status);
}

/** Waits until the agent has restarted, and returns its new status. */
async function successorOf(before: NodeStatus, node: string | undefined): Promise<NodeStatus> {
  const ask = async (): Promise<NodeStatus | undefined> => {
    const status = await runningAgent(node).catch(notYet);
    if (status !== undefined && status.startedAt.getTime() !== before.startedAt.getTime()) return status;
    // The agent keeps the lock on its name while it re-executes its binary, so a free lock means that it has exited.
    if (node !== undefined || ownerOf({ service: NUCLEUS, number: undefined }) !== undefined) return undefined;
    throw new CellError("UNAVAILABLE", "restarting the agent: it has ended. See why: cell logs nucleus");
  };
  const successor = await pollWithin(EXECUTE_MS_MAX, ask, (status) => status !== undefined);
  if (successor !== undefined) return successor;
  throw new CellError(
    "DEADLINE_EXCEEDED",
    `restarting the agent: no new agent has answered within ${EXECUTE_MS_MAX / SECOND} s. See: cell logs nucleus`,
  );
}

/**
 * Ignores the connection errors that occur while the agent restarts, which on a slow machine can outlast one attempt.
 */
function notYet(error: unknown): undefined {
  if (!(error instanceof CellError) || (error.code !== "UNAVAILABLE" && error.code !== "DEADLINE_EXCEEDED")) {
    throw error;
  }
}
