/**
 * Decides who may call a service. `access_list.ts` parses the list, and `local_caller_identity.ts` finds the service of
 * a local caller. A sandboxed worker cannot see its callers, and asks the agent (`peer_pid_lookup.ts`).
 * `sandbox_gate.ts` limits what sandboxed callers may do, and `stage_guard.ts` keeps the callers of a stage out of
 * production. `confinement_guard.ts` keeps confined code in its application. `strangers.ts`
 * has the rules for the callers that only "*@*" admits.
 *
 * **The access list.** `[cell.access]` in `cell.toml` lists the services that may call (`authorize.ts`). A caller on
 * another node is identified by its certificate. A local process belongs to the service whose lock it holds, or that
 * started it. Rejected: trusting the name that a caller claims; and a secret for each process, because processes of one
 * user can read each other's memory.
 *
 * **Sandboxes get an allowlist** of the agent's methods, so a new method is closed by default. Even `logs` and `status`
 * are closed, because they reveal the neighbours. Rejected: rights in `cell.toml`, since the right to deploy is every
 * right.
 */
export { isAllowed, parseAccessList } from "./access_list.ts";
export { assertDeliverer, authorizer, verifiedCaller } from "./authorize.ts";
export { PeerLookupServer } from "./peer_pid_lookup.ts";
export { isSandboxed, noteOrigin, originOf } from "./local_caller_identity.ts";
export { assertOwnSandbox, sandboxGate } from "./sandbox_gate.ts";
export { assertStageReaches, hiddenCallerRefusal, peerRefusal, stageOfPeer, stageRefusal } from "./stage_guard.ts";
export { networkAcceptor, networkOfAddress, strangerRefusal } from "./strangers.ts";
export { confinementOf, confinementRefusal, sharesWith } from "./confinement_guard.ts";
export { unconfinedError } from "./unconfined_error.ts";
