/** The generated secrets of `cell dev`. They lie in its home, so that they last exactly as long as the data. */
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../lib/base/mod.ts";
import { home } from "../../lib/host/home/mod.ts";
import { textIfReadable } from "../../lib/host/sys/mod.ts";
import { parseEnvironment, randomSecret, type ServiceIdentity } from "../../lib/package/mod.ts";
import type { AgentClient } from "../../lib/service/agent_client/mod.ts";

/** Returns the secrets that were generated so far. */
export function storedSecrets(): Record<string, string> {
  return parseEnvironment([], textIfReadable(secretsFile()) ?? "", secretsFile());
}

/** Makes a secret unless it exists. Throws FAILED_PRECONDITION if one of the services that list it has files. */
export async function generateSecret(
  agent: AgentClient,
  name: string,
  services: readonly ServiceIdentity[],
): Promise<void> {
  const listing = services.filter(({ config }) => config.secrets?.includes(name)).map((service) => service.name);
  const answers = await Promise.all(listing.map((service) => agent.whereabouts(service)));
  if (Object.hasOwn(storedSecrets(), name)) return;
  const withFiles = listing.find((_, index) => answers[index]!.hasFilesHere);
  if (withFiles === undefined) return appendFileSync(secretsFile(), `${name}=${randomSecret()}\n`, { mode: 0o600 });
  throw new CellError(
    "FAILED_PRECONDITION",
    `the secret ${name} is not generated: the files in ${join(home(), "data", withFiles)} may depend on an earlier ` +
      `value. Write ${name}=... into .env`,
  );
}

function secretsFile(): string {
  return join(home(), "secrets.env");
}
