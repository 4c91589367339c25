import { amended, CellError, eventsOf, nameList, plainName, toCellError } from "../../base/mod.ts";
import { CHANGE_FORMAT } from "../../data/changes/mod.ts";
import type { CopiedData, DataFrame, ProductionData, PullStep } from "../../service/agent_api/mod.ts";
import { type AgentClient, connectToAgent, connectToOwner, serviceOwners } from "../../service/agent_client/mod.ts";
import { readOneMoment, type SteppedSource } from "./one_moment.ts";
import { splitStagedApp } from "./terms_store.ts";

/** The transfer from production's `source` to a stage's `service`, between the nodes that own their data. */
interface Copy {
  readonly service: string;
  readonly source: string;
  readonly from: AgentClient;
  readonly to: AgentClient;
  readonly hasGate: boolean;
  readonly frames: Channel<DataFrame>;
}

/** See `StagesApi.productionData`. */
export async function findProductionData(stagedApp: string, services: string[], at?: Date): Promise<ProductionData> {
  const found = await namesakesWithData(stagedApp, services);
  for (const service of at === undefined ? [] : found.services) {
    const source = plainName(service, splitStagedApp(stagedApp)[1]);
    await reading(source, async () => {
      await using owner = await connectToOwner(source);
      for await (const { lacking } of owner.backupState(source, at)) {
        if (lacking?.count) throw new CellError("FAILED_PRECONDITION", `its backup lacks ${nameList(lacking.paths)}`);
      }
    });
  }
  return found;
}

/** See `StagesApi.copyProductionData`. A stage's service keeps its data unless all frames for it have arrived. */
export async function copyProductionData(
  stagedApp: string,
  services: string[],
  at: Date | undefined,
  signal: AbortSignal,
): Promise<CopiedData[]> {
  const [, stage] = splitStagedApp(stagedApp);
  await assertFillable(stagedApp, services);
  await using connections = new AsyncDisposableStack();
  signal.addEventListener("abort", () => void connections.disposeAsync());
  const copies: Copy[] = [];
  for (const service of services) {
    const source = plainName(service, stage);
    const from = connections.use(await reading(source, () => connectToOwner(source)));
    const to = connections.use(await connectToOwner(service));
    const hasGate = !(await from.dataStatus(source)).isUncopied;
    copies.push({ service, source, from, to, hasGate, frames: new Channel<DataFrame>() });
  }
  const pulling = at === undefined
    ? readOneMoment(copies.map(steppedSource))
    : Promise.all(copies.map(({ source, from, frames }) =>
      reading(source, async () => {
        for await (const frame of from.pullDataAs(source, CHANGE_FORMAT, at)) await frames.send(frame);
      })
    ));
  const pushing = copies.map(async ({ service, to, frames }): Promise<CopiedData> => {
    const [replaced] = await Array.fromAsync(to.refillStageData(service, frames.items));
    const { time, fileCount, bytes } = replaced!;
    return { service, time, fileCount, bytes };
  });
  const ending = pulling.then(() => copies.forEach(({ frames }) => frames.end()));
  return (await Promise.all([Promise.all(pushing), ending]))[0];
}

/** Throws unless each service is a stopped one of the stage, whose namesake has data. */
async function assertFillable(stagedApp: string, services: string[]): Promise<void> {
  const [, stage] = splitStagedApp(stagedApp);
  const found = await namesakesWithData(stagedApp, services);
  await using agent = await connectToAgent();
  for (const service of services) {
    const kept = await agent.kept(service);
    if (kept?.stage === stage && kept.isStopped && found.services.includes(service)) continue;
    const why = `expected a stopped service of the stage ${stage}, whose namesake in production has data`;
    throw new CellError("FAILED_PRECONDITION", `copying production's data to ${service}: ${why}`);
  }
}

async function namesakesWithData(stagedApp: string, services: string[]): Promise<ProductionData> {
  const [app, stage] = splitStagedApp(stagedApp);
  await using agent = await connectToAgent();
  const owners = await serviceOwners(agent, services.map((service) => plainName(service, stage)));
  const found: ProductionData = { services: [], scattered: [] };
  for (const service of services) {
    const source = plainName(service, stage);
    const kept = await agent.kept(source);
    const owner = owners.find((one) => one.service === source)?.app ?? source;
    if (kept === null || kept.stage !== undefined || owner !== app) continue;
    const folders = kept.copies ? 1 : kept.holders.filter(({ hasData, wanted }) => hasData && wanted > 0).length;
    if (folders > 0) found[folders === 1 ? "services" : "scattered"].push(service);
  }
  return found;
}

function steppedSource({ source, from, hasGate, frames }: Copy): SteppedSource {
  const steps = new Channel<PullStep>();
  const items = from.pullDataInSteps(source, steps.items);
  const take = (step: PullStep): Promise<boolean> =>
    reading(source, async () => {
      void steps.send(step);
      for (let next; !(next = await items.next()).done;) {
        if (next.value.kind === "done") return next.value.wasHeld;
        await frames.send(next.value.frame);
      }
      throw new CellError("UNAVAILABLE", "its node has ended the transfer");
    });
  return { hasGate, take };
}

/** Names production's service in the errors of `work`. */
function reading<Result>(source: string, work: () => Promise<Result>): Promise<Result> {
  return work().catch((thrown: unknown) => {
    const error = toCellError(thrown);
    throw amended(error, { message: `reading the data of ${source}: ${error.message}` });
  });
}

/** A stream that its producer fills item by item. */
class Channel<Item> {
  readonly #emit = Promise.withResolvers<(item: Item) => Promise<void>>();
  readonly #ended = Promise.withResolvers<void>();
  readonly items: AsyncIterable<Item> = eventsOf<Item>((emit) => (this.#emit.resolve(emit), this.#ended.promise));

  /** Resolves when the consumer asks for the next item. */
  async send(item: Item): Promise<void> {
    await (await this.#emit.promise)(item);
  }

  end(): void {
    this.#ended.resolve();
  }
}
