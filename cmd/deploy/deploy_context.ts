import type { DeployContext } from "../../lib/deploy/model/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";
import { findRole } from "../../lib/service/role/mod.ts";
import { STORE } from "../../lib/store/client/mod.ts";
import type { Program } from "../command/command.ts";
import { printingContext, type PrintOptions } from "../deploy_output/print_event.ts";
import { connectToServiceNode } from "../exec/service_node.ts";
import { selfCommand } from "../process/self_exec_argv.ts";
import { dependenciesOfSource } from "../registry/install_dependencies.ts";
import { openStore } from "../store/kv/open_store.ts";

/** Returns the context in which this program plans and executes a deploy. It prints the events. */
export function deployContext({ roles }: Program, agent: AgentClient, options: PrintOptions = {}): DeployContext {
  return {
    ...printingContext(agent, options),
    storeRole: () => findRole(roles, STORE),
    // Some CI systems give their jobs a terminal.
    canShowKey: () => process.stderr.isTTY && !process.env["CI"],
    openStore: () => openStore({ roles }),
    connectToServiceNode: (service) => connectToServiceNode(service, undefined),
    selfCommand,
    provideDependencies: dependenciesOfSource,
  };
}
