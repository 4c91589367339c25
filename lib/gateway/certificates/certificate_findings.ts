import type { Domain } from "../../service/agent_api/mod.ts";
import type { KnownFinding } from "../../service/findings/mod.ts";
import { timeText } from "./certificate.ts";

/** Findings about certificates are shown as the gateway's, although the agent orders and stores them. */
const SERVICE = "gateway";

/** The finding about a published host's certificate, if it has one. */
export function hostFindings({ host, services, certificate, expiresAt, error }: Domain): KnownFinding[] {
  if (error === null || services.length === 0) return [];
  const about = { service: SERVICE, subject: host };
  if (expiresAt === null) {
    return [{ code: "certificate-missing", ...about, text: `${host} has no certificate: ${error}` }];
  }
  if (certificate === "own") return [{ code: "certificate-expiring", ...about, text: `${host}: ${error}` }];
  const until = timeText(expiresAt.getTime());
  const text = `the certificate of ${host} is valid until ${until}, and its renewal has failed: ${error}`;
  return [{ code: "certificate-not-renewed", ...about, text }];
}

/** The findings that concern all hosts. `excluded` names the public nodes with which this one shares nothing. */
export function commonFindings(excluded: readonly string[], diskError: string | undefined): KnownFinding[] {
  const findings = excluded.map((name): KnownFinding => ({
    code: "certificates-not-shared",
    service: SERVICE,
    subject: name,
    text:
      `the public node ${name} shares no certificates or challenges with this one: each needs the other among its managers`,
  }));
  if (!diskError) return findings;
  const text = `certificates would be lost in a restart: ${diskError}`;
  return [...findings, { code: "certificates-not-stored", service: SERVICE, text }];
}
