/**
 * `cell notify`: posts the dashboard's problems to webhooks. It runs in the agent, so it needs no gateway, and the agent loads
 * it only for a stored URL or for the command. `docs/operating/notifications.md` is the manual.
 *
 * `core/` decides which node sends what, and when. `NotifyNode` drives it in rounds: the sender exchanges its state with the
 * other nodes, polls all agents (`survey.ts`), and makes the requests that are due (`webhook.ts`). The other nodes only answer.
 *
 * **A URL is a secret.** It travels only between agents that manage each other, and lies on disk in one of the fleet's
 * envelopes. No status, error or log line has more of it than its domain.
 *
 * **Turned down.**
 * - A lease in the store: the message matters most when the store has no majority.
 * - A queue of messages: boards that were cut off would report afterwards that the rest of the cluster has failed.
 * - The secrets of a service: they need a package and a release.
 */
export { NotifyNode, type NotifyPeer } from "./notify_node.ts";
