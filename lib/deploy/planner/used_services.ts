import {
  addressPrefix,
  answerWithin,
  type AppNames,
  CellError,
  didYouMean,
  fullName,
  namesInTemplate,
  SECOND,
  templateIn,
} from "../../base/mod.ts";
import { programSettings } from "../../package/mod.ts";
import type { AgentClient } from "../../service/agent_client/mod.ts";
import { openService } from "../../service/mod.ts";
import { programReportIn, type ProgramSettings } from "../../service/proxy_protocol/mod.ts";
import { assertSpeaksTcp, speaksHttp } from "../../service/tcp/mod.ts";
import type { AppScope, ScopedService } from "../app/mod.ts";
import { type Context, report } from "../model/mod.ts";
import type { Draft } from "./draft.ts";

const ANSWER_MS_MAX = 3 * SECOND;

/**
 * Warns of each service in `uses` that does not answer or takes no connections. Throws INVALID_ARGUMENT if a service of
 * the same application takes none.
 */
export async function checkUses(context: Context, { scope, packages }: Draft): Promise<void> {
  const uses = scope === undefined
    ? packages.flatMap(({ service, config }) =>
      usesBeyondPeers(programSettings(config)).filter((used) => used !== service)
    )
    : outsideUses(scope);
  const ofImages = (scope?.services ?? packages).map(({ config }) => programSettings(config))
    .flatMap(({ image, uses }) => image === undefined ? [] : uses);
  const problems = await Promise.all(uses.map((used) => problemOf(context.agent, used, ofImages.includes(used))));
  for (const problem of problems) {
    if (problem !== undefined) report(context, "used-service-unfit", undefined, `[cell] uses: ${problem}`);
  }
}

/** Throws INVALID_ARGUMENT if an image uses another image with the same port, outside of a shared network. */
export async function checkUsedPorts(_: Context, { packages, owner, scope }: Draft): Promise<void> {
  for (const { service, config } of packages) {
    const { image } = programSettings(config);
    if (image?.port === undefined) continue;
    const named = Object.values(config.env ?? {}).flatMap((value) => namesInTemplate(templateIn(value) ?? ""));
    for (const used of usesBeyondPeers(programSettings(config))) {
      // Such a template gets the free port that leads to the service instead.
      if (named.includes(`${addressPrefix(used)}PORT`)) continue;
      const sibling = packages.find((one) => one.service === fullName(used, { app: owner, stage: scope?.stage }));
      if (sibling?.service === service) continue;
      if (image.port !== (sibling ? programSettings(sibling.config).image?.port : await portOf(used))) continue;
      throw new CellError(
        "INVALID_ARGUMENT",
        `deploying ${service}: it listens at port ${image.port}, so ${used}:${image.port} cannot lead to ${used}, which it uses. ` +
          "Have one of them listen at another port, and write that as port below its [cell.http] or [cell.tcp]",
      );
    }
  }
}

/** The fixed port of a running image. `checkUses` reports a service that does not answer. */
async function portOf(used: string): Promise<number | undefined> {
  const client = openService(used);
  const hello = await answerWithin(client.hello().catch(() => undefined), ANSWER_MS_MAX);
  await client.close();
  return programReportIn(hello).port;
}

function usesBeyondPeers({ uses, peers = {} }: ProgramSettings): string[] {
  return uses.filter((used) => !Object.hasOwn(peers, used));
}

function takesConnections({ isTcp, http }: ProgramSettings): boolean {
  return isTcp || http !== undefined;
}

/** Whether a service reaches an image at any port. */
function areImagePeers({ network = [] }: AppNames, caller: string, { name, config }: ScopedService): boolean {
  const networksOf = (member: string): readonly string[] => network.find((one) => one.name === member)?.networks ?? [];
  return programSettings(config).image !== undefined &&
    networksOf(caller).some((one) => networksOf(name).includes(one));
}

/** Returns the used services that the application's deploy neither contains nor installs. */
function outsideUses({ app, names, services, stage }: AppScope): string[] {
  const outside = new Set<string>();
  for (const { name, config } of services) {
    const { uses, image } = programSettings(config);
    const isPeer = (other: ScopedService): boolean => image !== undefined && areImagePeers(names, name, other);
    for (const used of uses) {
      const sibling = services.find(({ service }) => service === fullName(used, { app: names, stage }));
      if (sibling === undefined) outside.add(used);
      else if (!takesConnections(programSettings(sibling.config)) && !isPeer(sibling)) {
        const why = `${name} uses ${used}, which has no [cell.tcp] or [cell.http]`;
        throw new CellError("INVALID_ARGUMENT", `deploying ${app}: ${why}`);
      }
    }
  }
  const dependencies = services.flatMap(({ config }) => Object.keys(config.dependencies ?? {}));
  return [...outside.difference(new Set(dependencies))];
}

async function problemOf(agent: AgentClient, used: string, isOfImage: boolean): Promise<string | undefined> {
  const client = openService(used);
  const schema = await answerWithin(client.schema().catch(() => undefined), ANSWER_MS_MAX);
  await client.close();
  if (schema === undefined) {
    const others = (await agent.services()).filter((name) => name !== used);
    return `${used} does not answer. Connections to it fail until it runs.${didYouMean(used, others)}`;
  }
  if (speaksHttp(schema)) {
    return isOfImage ? undefined : `${used} takes no TCP connections, so its port carries only HTTP`;
  }
  try {
    return void assertSpeaksTcp(schema);
  } catch (error) {
    if (error instanceof CellError) return error.message;
    throw error;
  }
}
