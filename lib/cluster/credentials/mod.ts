/**
 * Issues and renews this node's certificates. The node's key signs certificates, the node's record and its catalog
 * entries, and never leaves the agent. Each end of a connection is an instance with its own key. The local agent
 * certifies that key for an hour at a time, and verifies the requesting process each time (`process_attestor.ts`,
 * `issue_process_credentials.ts`). The agent itself is such an instance (`agent_credentials.ts`). A process that runs a
 * service, or that a service started, gets that service's certificate instead of a command's, so access lists can name
 * the service.
 *
 * Certificates are renewed long before they expire, without interrupting connections. Any authority can renew the
 * node's own certificate (`node_certificate_renewer.ts`, `../joining/admission.ts`). The new certificate has the same
 * key and the same name, because the `managers` setting identifies nodes by name.
 */
export { AgentCredentials } from "./agent_credentials.ts";
export { CertificateRenewer } from "./node_certificate_renewer.ts";
export { type CredentialsIssuer, issueCredentials } from "./issue_process_credentials.ts";
export { ProcessAttestor } from "./process_attestor.ts";
