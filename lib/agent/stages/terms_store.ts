/**
 * Each node states the newest terms that it knows, so a stage expires also after the deploying node has left. Terms
 * that say nothing end a stage's record: every other node withdraws its statement, and then their writer does.
 */
import { assertStageName, CellError, DAY, notStartedError, orElse, plainName, stageSuffix } from "../../base/mod.ts";
import { EXTENSION_PAYLOAD_BYTES_MAX, type ExtensionType, type FleetView } from "../../fleet/mod.ts";
import { assertServiceName } from "../../host/home/mod.ts";
import type { StageTerms } from "../../service/agent_api/mod.ts";

/** The type of the records. Its key is APP/STAGE. */
export const STAGE_TERMS: ExtensionType = { name: "stage-terms", since: "0.5.0", version: 1, signers: "managers" };
/** The number of stages with terms. Each takes one of a node's slots for extensions. */
export const STAGES_MAX = 200;
/** The share of one application, so that its keys cannot keep the others from having previews. */
export const APP_STAGES_MAX = 50;
/** How long the end of a record stays, so that a node which lags does not bring the earlier terms back. */
const END_KEPT_MS = 1 * DAY;
const WITHDRAWN = new Uint8Array();

interface Statement {
  readonly writer: string;
  /** Above that of the statement which it replaces, whatever the nodes' clocks say. */
  readonly number: number;
  readonly terms: StageTerms;
  readonly payload: Uint8Array;
}

/** The parts of the fleet's view that hold the terms. */
export interface TermsView extends Pick<FleetView, "syncApps"> {
  readonly self: { readonly id: string };
  readonly extensions: Pick<FleetView["extensions"], "write"> & {
    read(type: ExtensionType): { writer: string; body: { key: string; payload: Uint8Array } }[];
  };
}

/** The parts of the fleet that `TermsStore` uses. */
export interface TermsFleet {
  readonly view: TermsView | undefined;
  informed(): Promise<{ readonly view: TermsView } | undefined>;
  opened(what: string): Promise<{ readonly view: TermsView }>;
  flushed(): Promise<unknown>;
}

/** The terms of the cluster's stages. */
export class TermsStore {
  constructor(private readonly fleet: TermsFleet) {}

  /** Fetches the records of the nodes that can be reached. */
  async refresh(): Promise<void> {
    await (await this.fleet.informed())?.view.syncApps();
  }

  all(): StageTerms[] {
    return [...this.#statements().values()].map(([newest]) => newest!.terms).filter((terms) => !isEnd(terms));
  }

  /**
   * Throws FAILED_PRECONDITION if the service would start on production's data before the scrub. If `appOf` does not know
   * its application, it may be any.
   */
  assertMayStart(service: string, appOf: () => string | undefined): void {
    const stage = stageSuffix(service);
    if (stage === undefined) return;
    const holding = this.all().filter(({ app, data, servers }) =>
      data === "unfinished" && app.endsWith(`/${stage}`) && !servers?.includes(plainName(service, stage))
    );
    if (!holding.some(({ app }) => [undefined, splitStagedApp(app)[0]].includes(appOf()))) return;
    const why = `the stage ${stage} may have data of production that was never scrubbed`;
    throw notStartedError("FAILED_PRECONDITION", `starting ${service}: ${why}. Deploy it with --data-from production`);
  }

  /** See `StagesApi.setStageTerms`. */
  async set(terms: StageTerms): Promise<void> {
    assertTerms(terms);
    const { app, ...stated } = terms;
    const { view } = await this.fleet.opened(`recording the stage ${app}`);
    await view.syncApps();
    const all = this.all();
    const isNew = !all.some((one) => one.app === app);
    if (isNew && isEnd(terms)) return;
    const [name] = splitStagedApp(app);
    const ofApp = all.filter((one) => one.app.startsWith(`${name}/`));
    if (isNew && (all.length >= STAGES_MAX || ofApp.length >= APP_STAGES_MAX)) {
      const stages = all.length >= STAGES_MAX ? `${STAGES_MAX} stages` : `${APP_STAGES_MAX} stages of ${name}`;
      const why = `${stages} expire or have production's data. Remove one with --delete-data`;
      throw new CellError("RESOURCE_EXHAUSTED", `recording the stage ${app}: ${why}`);
    }
    const number = Math.max(Date.now(), (this.#statements().get(app)?.[0]?.number ?? 0) + 1);
    const payload = Buffer.from(JSON.stringify({ ...stated, number }));
    if (payload.length > EXTENSION_PAYLOAD_BYTES_MAX) {
      const why = "too many of its services have [cell] scrub, or run during it. Let one command scrub for several";
      throw new CellError("RESOURCE_EXHAUSTED", `recording the stage ${app}: ${why}`);
    }
    view.extensions.write(STAGE_TERMS, app, payload);
    await this.fleet.flushed();
    await view.syncApps();
  }

  /** Makes the newest terms this node's own statements, and withdraws those of stages that are gone. */
  repeat(): void {
    const { view } = this.fleet;
    if (view === undefined) return;
    for (const [app, statements] of this.#statements()) {
      const { terms, payload, writer, number } = statements[0]!;
      const isNeeded = !isEnd(terms) ||
        (writer === view.self.id && (statements.length > 1 || Date.now() - number < END_KEPT_MS));
      view.extensions.write(STAGE_TERMS, app, isNeeded ? payload : WITHDRAWN);
    }
  }

  /** The statements about each stage, the newest first. */
  #statements(): Map<string, Statement[]> {
    const statements = (this.fleet.view?.extensions.read(STAGE_TERMS) ?? [])
      .flatMap(({ writer, body: { key, payload } }) => orElse(() => [readStatement(writer, key, payload)], []))
      .sort((one, other) => other.number - one.number || Buffer.compare(one.payload, other.payload));
    return Map.groupBy(statements, ({ terms }) => terms.app);
  }
}

/** Splits APP/STAGE. Throws INVALID_ARGUMENT for any other text. */
export function splitStagedApp(stagedApp: string): [app: string, stage: string] {
  const [app = "", ...rest] = stagedApp.split("/");
  assertServiceName(app);
  assertStageName(rest.join("/"));
  return [app, rest[0]!];
}

function isEnd({ data, expiresAt }: StageTerms): boolean {
  return data === "own" && expiresAt === null;
}

function readStatement(writer: string, app: string, payload: Uint8Array): Statement {
  const { number, data, expiresAt, servers, scrubbedBy } = JSON.parse(new TextDecoder().decode(payload));
  const end = expiresAt === null ? null : new Date(String(expiresAt));
  const terms = { app, data, expiresAt: end, ...servers && { servers }, ...scrubbedBy && { scrubbedBy } };
  assertTerms(terms);
  if (!Number.isSafeInteger(number)) throw new RangeError("expected a whole number");
  return { writer, number, terms, payload };
}

function assertTerms({ app, data, expiresAt, servers = [], scrubbedBy = [] }: StageTerms): void {
  splitStagedApp(app);
  for (const names of [servers, scrubbedBy]) names.forEach((name) => assertServiceName(name));
  if (["own", "unfinished", "copied", "scrubbed"].includes(data) && !Number.isNaN(expiresAt?.getTime())) return;
  throw new CellError("INVALID_ARGUMENT", `recording the stage ${app}: expected the state of its data, and a time`);
}
