import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { dirname } from "node:path";
import { MIB, orElse, SECOND, toCellError } from "../../../base/mod.ts";
import type { SiteStatement } from "../../../fleet/mod.ts";
import { errorPageFile } from "../../../host/home/mod.ts";
import { replaceFile } from "../../../host/sys/mod.ts";
import { sha256Of } from "../../../package/mod.ts";
import type { SiteRules } from "../../../service/agent_api/mod.ts";
import { HTTP_KEYS, settingsForGateways } from "../../../service/http_settings/mod.ts";
import { type WrittenSettings } from "../../../host/toml/mod.ts";

/** All pages reach a gateway in one message. The sites beyond this total get the plain text. */
const PAGES_BYTES_MAX = 8 * MIB;
const RETRY_MS = 5 * SECOND;

/** The dependencies of `GatewayRules`. */
export interface GatewayRulesOptions {
  /** Asks the writer of a statement for its error page. */
  fetchPage(statement: SiteStatement): Promise<Uint8Array>;
  onFetched(): void;
  log(line: string): void;
}

/** This node's copy of a service's error page. */
interface PageCopy {
  bytes: Uint8Array | undefined;
  sha256: string | undefined;
  retryAtMs: number;
  hasWarned: boolean;
}

/** Turns the nodes' statements into the rules for this node's gateways, and keeps a copy of each error page on disk. */
export class GatewayRules {
  readonly #copies = new Map<string, PageCopy>();
  /** The `SiteRules.settings` that `of` has last returned, by service. */
  #settings = new Map<string, string>();

  constructor(private readonly options: GatewayRulesOptions) {}

  /** A site has a password if any statement says so. The last statement decides the rest. Never waits for a page. */
  of(statements: readonly SiteStatement[]): SiteRules[] {
    for (const service of this.#copies.keys()) {
      if (statements.some((one) => one.service === service && one.pageSha256 !== "")) continue;
      this.#copies.delete(service);
      rmSync(errorPageFile(service), { force: true });
    }
    const byService = [...Map.groupBy(statements, ({ service }) => service)];
    this.#settings = new Map(byService.map(([service, all]) => [service, this.#settingsOf(service, all)]));
    let pagesBytes = 0;
    return byService.map(([service, all]) => {
      const { pageSha256, redirectFrom, redirectTo } = all.at(-1)!;
      const errorPage = pageSha256 ? this.#pageOf(all.filter((one) => one.pageSha256 === pageSha256)) : undefined;
      pagesBytes += errorPage?.length ?? 0;
      return {
        service,
        hasPassword: all.some(({ hasPassword }) => hasPassword),
        redirectFrom: [...redirectFrom],
        redirectTo,
        settings: this.#settings.get(service)!,
        ...errorPage && pagesBytes <= PAGES_BYTES_MAX && { errorPage },
      };
    });
  }

  /** While the last statement's settings are on their way, the site keeps its previous ones. */
  #settingsOf(service: string, statements: readonly SiteStatement[]): string {
    const previous = statements.at(-1)!.settings === null ? this.#settings.get(service) : undefined;
    return JSON.stringify(settingsOfSite(statements, previous === undefined ? [] : [JSON.parse(previous)]));
  }

  /** Returns the page that `sources` name, or the service's previous page until that one has arrived. */
  #pageOf(sources: readonly SiteStatement[]): Uint8Array | undefined {
    const { service, pageSha256 } = sources[0]!;
    const copy = this.#copies.get(service) ?? storedCopy(service);
    this.#copies.set(service, copy);
    if (copy.sha256 !== pageSha256 && performance.now() >= copy.retryAtMs) void this.#fetch(copy, sources);
    return copy.bytes;
  }

  async #fetch(copy: PageCopy, sources: readonly SiteStatement[]): Promise<void> {
    copy.retryAtMs = Infinity;
    for (const source of sources) {
      const { service, pageSha256: sha256 } = source;
      try {
        const bytes = await this.options.fetchPage(source);
        if (sha256Of(bytes) !== sha256) continue;
        Object.assign(copy, { bytes, sha256, retryAtMs: 0, hasWarned: false });
        mkdirSync(dirname(errorPageFile(service)), { recursive: true, mode: 0o700 });
        replaceFile(errorPageFile(service), bytes);
        return this.options.onFetched();
      } catch (error) {
        if (!copy.hasWarned) {
          this.options.log(`warn: copying the error page of ${service}: ${toCellError(error).message}`);
        }
        copy.hasWarned = true;
      }
    }
    copy.retryAtMs = performance.now() + RETRY_MS;
  }
}

/** Joins the settings of a site's statements, and then `more`. A private site admits nobody until its list arrives. */
export function settingsOfSite(statements: readonly SiteStatement[], more: WrittenSettings[] = []): WrittenSettings {
  const closed = { [HTTP_KEYS.allowFrom.path]: [] };
  return settingsForGateways([
    ...statements.map(({ settings, isPrivate }) => settings ?? (isPrivate ? closed : {})),
    ...more,
  ]);
}

function storedCopy(service: string): PageCopy {
  const bytes = orElse(() => readFileSync(errorPageFile(service)), undefined);
  return { bytes, sha256: bytes && sha256Of(bytes), retryAtMs: 0, hasWarned: false };
}
