import { answerWithin, fullName, SECOND } from "../../base/mod.ts";
import { createClient } from "../../rpc/mod.ts";
import type { Schema } from "../../schema/mod.ts";
import type { Directory, Endpoint } from "../../rpc/routing/mod.ts";
import { chooseDirectory } from "../discovery/mod.ts";
import { withoutProxyMethods } from "../proxy_protocol/mod.ts";
import { ownScope } from "../../host/home/mod.ts";
import { isOpenName, signedSchema } from "../federation/mod.ts";

/** The timeout for getting a running service's schema. After it, the service counts as not running. */
const ANSWER_MS_MAX = 2 * SECOND;
/** The timeout for starting a deployed service in order to get its schema. */
const START_MS_MAX = 10 * SECOND;

/**
 * Returns the typed methods of a service's newest running release, on this or another node; undefined if it cannot be
 * asked. `idle` decides whether an idle deployed service is started for this.
 */
export async function liveSchema(name: string, idle: "leave" | "start"): Promise<Schema | undefined> {
  if (isOpenName(name)) return await signedSchema(name).catch(() => undefined);
  const service = fullName(name, ownScope());
  const directory = chooseDirectory(service, "auto");
  try {
    const endpoint = await newestInstance(directory, service, idle);
    const schema = endpoint && await schemaOf(endpoint);
    return schema && withoutProxyMethods(schema);
  } catch {
    return undefined;
  } finally {
    directory.close?.();
  }
}

async function schemaOf(endpoint: Endpoint): Promise<Schema | undefined> {
  // If the directory does not know the schema, ask the instance.
  const known = await answerWithin(endpoint.schema?.() ?? Promise.resolve(undefined), ANSWER_MS_MAX).catch(() =>
    undefined
  );
  if (known !== undefined) return known;
  await using client = createClient(await endpoint.dial(endpoint.distance === 0 ? "uds" : "auto"));
  return await answerWithin(client.schema(), ANSWER_MS_MAX);
}

async function newestInstance(
  directory: Directory,
  service: string,
  idle: "leave" | "start",
): Promise<Endpoint | undefined> {
  const endpoints = idle === "leave"
    ? await directory.list(service)
    : await answerWithin(directory.find(service), START_MS_MAX) ?? [];
  const releaseOf = ({ release }: Endpoint): number => release ?? 0;
  return endpoints.toSorted((one, other) => releaseOf(other) - releaseOf(one) || one.distance - other.distance)[0];
}
