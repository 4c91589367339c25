/**
 * `cell db upgrade`. It stops the users and the database, dumps it, deploys the new image with a new folder and without
 * starting it, loads the dump, and starts all again. Nothing deletes or converts the old folder.
 *
 * A journal beside the dump lets a second run go on after an interruption. Until the new folder is full, the journal
 * also keeps the new release from starting (`assertUpgradeLoaded`), so going back loses no write.
 * The command writes `cell.toml` only when the new folder is full.
 */
import { basename, dirname, relative } from "node:path";
import { assertNodesHave, CellError, shellText, toCellError } from "../../lib/base/mod.ts";
import { type AppLock, enterApp, lockApp, type ScopedService } from "../../lib/deploy/app/mod.ts";
import { attribute, findService, settleSideRelease } from "../../lib/deploy/rollout/mod.ts";
import { currentStage } from "../../lib/host/home/mod.ts";
import { parseToml, valueAt } from "../../lib/host/toml/mod.ts";
import { withValue, writeChanges } from "../../lib/import/add/mod.ts";
import { POSTGRES, scriptCommand, UPGRADE_ROOT, UPGRADE_SCRIPTS, withMajor } from "../../lib/package/databases/mod.ts";
import { configFile, programSettings, readConfigText, withConfigText } from "../../lib/package/mod.ts";
import { appFolderAround } from "../../lib/project/app/mod.ts";
import { type AgentClient, connectToAgent, connectToServiceAgent } from "../../lib/service/agent_client/mod.ts";
import type { Program } from "../command/command.ts";
import { changeInstances } from "../deploy/change_service.ts";
import { deployService } from "../deploy/deploy_service.ts";
import { printingContext } from "../deploy_output/print_event.ts";
import { say } from "../terminal/stderr.ts";
import { runScript } from "./run_script.ts";

/** The result of `upgradePostgres`. `oldFolder` is null if there was nothing to do. */
export interface Upgraded {
  readonly service: string;
  readonly from: number;
  readonly to: number;
  readonly oldFolder: string | null;
}

/** An upgrade that has begun. */
interface Journal {
  readonly format: 1;
  readonly from: number;
  readonly oldFolder: string;
  readonly newFolder: string;
  /** The release to go back to, and the text of its `cell.toml`. */
  readonly release: number;
  readonly oldText: string;
  readonly newText: string;
  /** The users that ran before the upgrade. */
  readonly users: readonly string[];
}

/** The facts from the deployed image and its volumes. */
interface Found {
  readonly major: number;
  readonly folder: string;
  readonly isLoaded: boolean;
  readonly journal: Journal | undefined;
}

/** Moves a PostgreSQL of the application around this folder to the major version `to`, or finishes that. */
export async function upgradePostgres(program: Program, service: string, to: number): Promise<Upgraded> {
  await using agent = await connectToAgent();
  const { server, realm } = await agent.database(service);
  if (server !== POSTGRES.name) throw refusal(service, "only PostgreSQL needs this. For another, change its image");
  // An older node would start the new release on an empty folder.
  assertNodesHave("cell db upgrade", "0.5.0", (await agent.members()).filter(({ state }) => state !== "left"));
  const root = appFolderAround(".");
  const source = root === undefined ? undefined : enterApp(root).services.find((one) => one.service === service);
  if (source === undefined) throw refusal(service, "it changes the cell.toml, so run it in the application's folder");
  await using lock = await lockApp(printingContext(agent), realm);
  return await new Upgrade(program, agent, lock, source, to).run();
}

class Upgrade {
  readonly #service: string;
  readonly #file: string;

  constructor(
    private readonly program: Program,
    private readonly agent: AgentClient,
    private readonly lock: AppLock,
    private readonly source: ScopedService,
    private readonly to: number,
  ) {
    this.#service = source.service;
    this.#file = configFile(source.folder);
  }

  async run(): Promise<Upgraded> {
    const { to } = this;
    const service = this.#service;
    const found = await this.#look();
    const isDeployed = found.journal?.newFolder === found.folder;
    if (isDeployed ? to !== found.major : to < found.major) {
      throw refusal(
        service,
        isDeployed ? `first finish the upgrade with --to ${found.major}` : `it is ${found.major} already`,
      );
    }
    if (!isDeployed && to === found.major) {
      say(`${service}: it is PostgreSQL ${to} already`);
      return { service, from: to, to, oldFolder: null };
    }
    const journal = isDeployed ? found.journal! : await this.#begin(found);
    if (!isDeployed || !found.isLoaded) {
      await this.#fill(journal, isDeployed).catch((error: unknown) => this.#goBack(journal, error));
    }
    // A stage's file is also production's.
    const isStage = currentStage() !== undefined;
    if (!isStage) this.#write(journal);
    await this.#start(journal);
    const { from, oldFolder } = journal;
    const shown = relative(".", this.#file);
    say(`${service}: PostgreSQL ${from} is upgraded to ${to}. Its old files stay in ${oldFolder}`);
    if (!isStage) say(`Commit the change of ${shown}`);
    else if (journal.newText !== journal.oldText) {
      say(`${shown} is unchanged, so the stage's next deploy needs --force, and returns to them`);
    }
    return { service, from, to, oldFolder };
  }

  /** Checks all that can be known beforehand, and stores the journal. */
  async #begin({ major: from, folder: oldFolder, journal: earlier }: Found): Promise<Journal> {
    const { agent, to } = this;
    const service = this.#service;
    const kept = await agent.kept(service);
    if (kept?.keep !== "exactly-one" || kept.release === null) throw refusal(service, "it needs [cell.data]");
    if (!`${oldFolder}/`.startsWith(`${UPGRADE_ROOT}/`)) {
      throw refusal(service, `expected its PGDATA in ${UPGRADE_ROOT}, found ${oldFolder}`);
    }
    const oldText = readConfigText(this.#file)!;
    const written = (...keys: string[]): unknown => valueAt(parseToml(oldText), ["cell", ...keys]);
    const isAhead = withMajor(String(written("image")), to, to) !== undefined;
    const image = isAhead ? String(written("image")) : withMajor(String(written("image")), from, to);
    if (image === undefined) {
      throw refusal(service, `the tag of ${written("image")} does not name its version, ${from}`);
    }
    // A stage that follows production's upgrade takes the file's folder. Otherwise the folder is new, because that of an
    // earlier attempt may have writes.
    const named = String(written("env", "PGDATA"));
    const follows = isAhead && currentStage() !== undefined && named.startsWith(`${UPGRADE_ROOT}/${to}/`);
    const newFolder = follows
      ? named
      : `${UPGRADE_ROOT}/${to}/${new Date().toISOString().replace(/\D/g, "").slice(0, 14)}`;
    if (follows && await this.#hasFile(`${named}/PG_VERSION`)) {
      throw refusal(service, `${named} has a database already`);
    }
    const volumes = [...new Set([...(written("volumes") ?? []) as string[], UPGRADE_ROOT])];
    const newText = follows
      ? oldText
      : ([[["image"], image], [["volumes"], volumes], [["env", "PGDATA"], newFolder]] as const)
        .reduce((before, [keys, value]) => withValue(this.#file, before, ["cell", ...keys], value), oldText);
    const users = new Set(earlier?.users);
    for (const one of (await agent.databaseUsers(service)).callers) {
      if (!(await findService(agent, one))?.isStopped) users.add(one);
    }
    const journal: Journal = {
      format: 1,
      from,
      oldFolder,
      newFolder,
      release: kept.release,
      oldText,
      newText,
      users: [...users],
    };
    await this.#deploy(journal, { dryRun: true });
    await this.#script("begin", "starting the upgrade", JSON.stringify(journal));
    return journal;
  }

  /** Leaves the database stopped, with the new image and a full folder. */
  async #fill(journal: Journal, isDeployed: boolean): Promise<void> {
    const service = this.#service;
    const { command = [] } = programSettings(this.source.config);
    const options = command.slice(command[0]?.startsWith("-") ? 0 : command.indexOf("postgres") + 1 || command.length)
      .map((word) => shellText(word)).join(" ");
    for (const one of [...journal.users, service]) await change(one, "stop");
    if (!isDeployed) {
      say(`${service}: dumping PostgreSQL ${journal.from}`);
      await this.#script("dump", "the dump", options);
      await this.#deploy(journal, {});
      const { major, folder } = await this.#look();
      if (major !== this.to || folder !== journal.newFolder) {
        throw refusal(service, `another setting wins: the new release has PostgreSQL ${major} in ${folder}`);
      }
    }
    say(`${service}: loading the dump into PostgreSQL ${this.to}`);
    await this.#script("load", "the load", options);
  }

  async #goBack(journal: Journal, cause: unknown): Promise<never> {
    const service = this.#service;
    const { code, message } = toCellError(cause);
    const context = printingContext(this.agent);
    try {
      if ((await this.agent.kept(service))?.release !== journal.release) {
        const answer = await this.agent.rollback(service, journal.release);
        await attribute(context, answer);
        await settleSideRelease(context, answer);
      }
      await this.#start(journal);
    } catch (error) {
      const stuck = `Going back failed too: ${toCellError(error).message}\nNo data is lost. Run this command again`;
      throw new CellError(code, `${message}\n${stuck}`, { cause });
    }
    throw new CellError(code, `${message}\nPostgreSQL ${journal.from} runs again, with all its data`, { cause });
  }

  async #hasFile(path: string): Promise<boolean> {
    const command = ["sh", "-c", '[ ! -e "$0" ] || echo found', path];
    return await runScript("looking at the new folder", this.#service, command) !== "";
  }

  async #start({ users }: Journal): Promise<void> {
    for (const one of [this.#service, ...users]) await change(one, "restart");
    await this.#script("end", "deleting the dump");
  }

  /** Without instances, an exactly-one service stays stopped. */
  async #deploy(journal: Journal, flags: { dryRun?: true }): Promise<void> {
    await withConfigText(this.#file, journal.newText, () =>
      deployService(
        this.program,
        { mode: "deploy", source: this.source.folder },
        { ...flags, instances: 0, movesDatabase: true },
        this.lock,
      ));
  }

  async #look(): Promise<Found> {
    const [version = "", folder = "", loaded, journal] = (await this.#script("look", "reading its version")).split(
      "\n",
    );
    const major = Number(/ (\d+)/.exec(version)?.[1]);
    if (Number.isNaN(major)) throw refusal(this.#service, `expected a version of PostgreSQL, found ${version}`);
    return { major, folder, isLoaded: loaded === "loaded", journal: journal ? JSON.parse(journal) : undefined };
  }

  #script(name: keyof typeof UPGRADE_SCRIPTS, what: string, stdin?: string): Promise<string> {
    return runScript(what, this.#service, scriptCommand(POSTGRES, UPGRADE_SCRIPTS[name]), stdin);
  }

  #write({ oldText, newText: text }: Journal): void {
    if (![oldText, text].includes(readConfigText(this.#file)!)) {
      throw refusal(this.#service, `${this.#file} has changed since the upgrade began. Undo that change`);
    }
    const path = basename(this.#file);
    writeChanges(dirname(this.#file), [{ path, from: path, text }]);
  }
}

async function change(service: string, how: "stop" | "restart"): Promise<void> {
  await using target = await connectToServiceAgent(service, undefined);
  await changeInstances(target, { service, change: how, on: undefined, detach: undefined });
  say(`${service}: ${how === "stop" ? "stopped" : "started"}`);
}

function refusal(service: string, why: string): CellError {
  return new CellError("FAILED_PRECONDITION", `upgrading ${service}: ${why}`);
}
