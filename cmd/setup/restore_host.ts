import { type RestorePlan, type RestoreRequest, resultIn } from "../../lib/backup/cluster/restore/mod.ts";
import { AGENT_BINARY, UNIT } from "../remote/setup_layout.ts";
import type { RestoreHost } from "../restore/run_restore.ts";
import { AS_AGENT } from "./host_facts.ts";
import type { HostShell } from "./host_shell.ts";
import { AWAIT_AGENT } from "./plan.ts";

/** Restores the node that `cell setup` has installed. The key travels on stdin, so no process list or log has it. */
export function systemRestoreHost(shell: HostShell): RestoreHost {
  const step = async <T>(name: string, before: string, request?: RestoreRequest): Promise<T> => {
    const script = `${before}\n${AS_AGENT} ${AGENT_BINARY} __restore ${name}`;
    return resultIn<T>(await shell.runAsRoot(script, Buffer.from(JSON.stringify(request ?? null))), "the restore");
  };
  return {
    plan: (request) => step("plan", "", request),
    download: (request) => step<RestorePlan>("download", "", request),
    decline: () => step("decline", ""),
    replaceHome: (request) => step<RestorePlan>("replace", `systemctl stop ${UNIT} </dev/null`, request),
    start: () => step("await", `(systemctl start ${UNIT}${AWAIT_AGENT}) </dev/null`),
  };
}
