/**
 * Reaching an agent: this node's, another node's, or one that has yet to start.
 *
 * **Another node's agent is reached through this node's** (`connect_to_other_node.ts`). The method `tunnel` carries
 * bytes, and the same protocol with the same schema is spoken over them. So a command needs no certificate, no port and
 * no way to the other machine, and every method that is meant for others works there as it does here. Turned down: a
 * parameter for the node on every method, which the agent would have to pass on one by one.
 *
 * The questions that many commands ask are here too: about services (`fleet_queries.ts`), about where a service
 * runs (`service_elsewhere_hints.ts`), and one question to many nodes (`ask_nodes.ts`). None of them prints.
 *
 * **An agent's version is checked here, and nowhere else** (`agent_versions.ts`). Connecting to an agent that is too old
 * for this version fails. An agent of the previous version serves the methods that it has, and is named for the others.
 *
 * This part loads neither the agent's database nor its supervisor.
 */
export { ifAgentRuns, isAbsent, runningAgent, tryAgent, withAgent } from "./agent_status_probe.ts";
export { REPLACE_ADVICE } from "./agent_versions.ts";
export { answerOrWarning } from "./answer_or_warning.ts";
export {
  ANSWER_MS_MAX,
  answeringMembers,
  answerMsOf,
  askNodes,
  type NodeAnswer,
  NODES_AT_ONCE_MAX,
} from "./ask_nodes.ts";
export { type AgentClient, connectToAgent } from "./connect_to_agent.ts";
export { AgentBackedRole } from "./agent_backed_role.ts";
export { connectToOwner, type DataSurvey, noOwnerText, placedOwner, surveyData } from "./data_nodes.ts";
export * from "./fleet_queries.ts";
export { assertNotAway, otherNodesWith, runsOn, sayingWhere, servicesElsewhere } from "./service_elsewhere_hints.ts";
export { startDetached, waitForAgent } from "./start_detached.ts";
export { LOCK_VARIABLE, PROCESS_TITLE, setProcessTitle } from "./process_title.ts";
export * from "./service_owners.ts";
export * from "./service_agent.ts";
export { LISTED_RUNS_MAX, noWorkflowsError, WorkerRuns } from "./worker_runs.ts";
export { runCommand } from "./run_command.ts";
export { stageTermsOf, unlessOlder } from "./stage_queries.ts";
