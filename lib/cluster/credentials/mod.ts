/**
 * Issues and renews the certificates of this node. The node's key signs certificates, its record and its catalog entries, and
 * never leaves the agent. Every end of every connection is an instance with a key of its own. The agent of its node certifies
 * that key for an hour, each time after it has checked the process that asks (`process_attestor.ts`,
 * `issue_process_credentials.ts`). The agent itself is such an instance (`agent_credentials.ts`). A process that
 * serves, or that a service has started, gets that service's certificate and not a command's, so access lists can name
 * the service.
 *
 * Certificates are renewed long before they end, and connections go on. Any authority renews the node's own certificate
 * (`node_certificate_renewer.ts`, `../joining/admission.ts`), for the same key and the same name, because managers are
 * known by name.
 */
export { AgentCredentials } from "./agent_credentials.ts";
export { CertificateRenewer } from "./node_certificate_renewer.ts";
export { type CredentialsIssuer, issueCredentials } from "./issue_process_credentials.ts";
export { ProcessAttestor } from "./process_attestor.ts";
