import type { KnownFinding } from "../../service/findings/mod.ts";
import { type LocalServices, missingSecrets } from "../services/mod.ts";

/** A finding for each secret that an active release on this node requires and lacks. */
export async function secretFindings({ supervisor, sealed }: LocalServices): Promise<KnownFinding[]> {
  const findings = new Map<string, KnownFinding>();
  for (const { name: service, releases } of supervisor.deployed.all()) {
    for (const release of releases.filter(({ role }) => role === "active")) {
      // Lost settings say nothing about their secrets, and asking other nodes for them would delay the answer.
      if (release.marks.sealed !== undefined && !sealed.has(release.marks.sealed)) continue;
      for (const { name, text } of await missingSecrets(sealed, service, release)) {
        findings.set(`${service} ${name}`, { code: "secret-missing", service, subject: name, text });
      }
    }
  }
  return [...findings.values()];
}
