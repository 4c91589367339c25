import { CellError, DAY, didYouMean, MINUTE, SECOND, UsageError, wildcardOf } from "../../lib/base/mod.ts";
import type { CertificatePem, Domain } from "../../lib/service/agent_api/mod.ts";
import { type AnyCommand, createCommand, createSubcommand } from "../command/command.ts";
import { formatDuration } from "../options/duration.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { leftColumns, titledTable } from "../terminal/table.ts";
import { warn } from "../terminal/warn.ts";
import { readCertificateFiles } from "./certificate_files.ts";
import { delegateCommand, sayDelegation } from "./delegate.ts";
import { dayText, GO_PUBLIC, PublicNodes } from "./public_nodes.ts";
import { parseHost } from "./parse_host.ts";
import { asksForJson } from "../command/json_option.ts";
import { reportGaps } from "../command/incomplete_answer.ts";

const COLUMNS = leftColumns(["HOST", "SERVICE", "CERTIFICATE", "RENEWAL", "LAST ERROR"]);
const LOAD_MS_MAX = 10 * SECOND;
const RENEW_MS_MAX = 2 * MINUTE;

/** `cell domains` */
export function command(): AnyCommand {
  const domains = createCommand("domains", {
    description: "Show the hosts that public nodes serve, their certificates, and why an order has failed.",
    examples: [
      ["cell domains", "a line for each host"],
      ["cell domains renew shop.example.com", "after repairing its DNS record"],
    ],
    notes: "A service publishes a host by [cell.http] hosts; see `cell help guide https`.",
  }).helpCommand(false).allowExcessArguments()
    .option("--json", "print [{ host, services, certificate, expiresAt, ... }]");
  return domains.addCommand(certCommand()).addCommand(renewCommand()).addCommand(delegateCommand()).action(
    ({ json }) => {
      const [action] = domains.args;
      if (action === undefined) return showDomains(json === true);
      throw new UsageError(
        `there is no action "${action}".${
          didYouMean(action, ["cert", "renew", "delegate"]) || " Expected cert, renew or delegate."
        }`,
      );
    },
  );
}

async function showDomains(isJson: boolean): Promise<void> {
  await using nodes = await PublicNodes.connect();
  if (nodes.nodes.length === 0 && nodes.silent.length > 0) throw new CellError("UNAVAILABLE", nodes.silent.join("\n"));
  const { domains } = nodes;
  if (isJson) await printJson(domains);
  else if (domains.length > 0) await printLines(titledTable(COLUMNS, domains.map(rowOf), stdoutStyle()));
  if (nodes.nodes.length === 0) say(`No public gateway runs. ${nodes.offNote}${GO_PUBLIC}`);
  else if (domains.length === 0) {
    say("No service publishes a host. Add [cell.http] hosts to a cell.toml, and deploy it");
  }
  await sayDelegation(nodes);
  warn(nodes.nodes.flatMap(({ status }) => status.warnings.map((line) => `${status.node}: ${line}`)));
  reportGaps([...nodes.silent, ...nodes.absent]);
}

function rowOf({ host, services, certificate, expiresAt, renewsAt, error }: Domain): string[] {
  const end = expiresAt && `${expiresAt.getTime() < Date.now() ? "expired" : "until"} ${dayText(expiresAt)}`;
  const state = { acme: `${end}`, own: `own, ${end}`, none: "none", plain: "plain HTTP" }[certificate];
  return [host, services.join(", ") || "-", state, renewsAt === null ? "-" : renewalText(renewsAt), error ?? ""];
}

function renewalText(renewsAt: Date): string {
  const leftMs = renewsAt.getTime() - Date.now();
  return leftMs < SECOND ? "now" : leftMs < DAY ? `in ${formatDuration(leftMs)}` : dayText(renewsAt);
}

function certCommand(): AnyCommand {
  return createSubcommand("cert", "use a certificate of your own", {
    description: "Serve a host with a certificate of your own, on all public nodes. Cell does not renew it.",
    examples: [
      ["cell domains cert '*.example.com' chain.pem key.pem", "a wildcard"],
      ["cell domains cert '*.example.com' --remove", "Cell orders again"],
    ],
  })
    .argument("<host>", "a name, or a wildcard", parseHost)
    .argument("[chain]", "a file with the certificate and its intermediates")
    .argument("[key]", "a file with its private key, unless the first has it")
    .option("--remove", "remove the certificate")
    .option("--json", "print { host, services, certificate, ... }, or null")
    .action(async (host, chain, key, { remove }) => {
      if ((chain === undefined) !== (remove === true)) {
        throw new UsageError("expected HOST CHAIN KEY, or HOST --remove");
      }
      const pem = chain === undefined ? null : await checkedFiles(host, [chain, key ?? chain]);
      await using nodes = await PublicNodes.connect();
      const domain = await setCertificate(nodes, host, pem);
      if (asksForJson()) await printJson(domain ?? null);
    });
}

async function checkedFiles(host: string, paths: readonly string[]): Promise<CertificatePem> {
  const { readCertificate } = await import("../../lib/gateway/certificates/mod.ts");
  const { chain, key, lacksIntermediate } = readCertificate(host, readCertificateFiles(paths));
  if (lacksIntermediate) {
    warn([
      `${paths[0]} has no intermediate certificate, so clients may refuse it. ` +
      "Use the full chain, unless your clients trust its issuer directly",
    ]);
  }
  return { chain, key };
}

async function setCertificate(
  nodes: PublicNodes,
  host: string,
  pem: CertificatePem | null,
): Promise<Domain | undefined> {
  const find = (): Domain | undefined => nodes.domains.find((domain) => domain.host === host);
  const { first } = nodes;
  if (pem === null && find()?.certificate !== "own") {
    throw new CellError("NOT_FOUND", `${host} has no certificate of your own`);
  }
  // Send the certificate to every public node, because their `managers` settings may prevent them from passing it to
  // each other.
  for (const { agent } of new Set([first, ...nodes.nodes])) await agent.setCertificate(host, pem);
  if (!await nodes.untilOrdered([], LOAD_MS_MAX)) {
    warn(["a gateway has not loaded the change yet: see cell logs gateway"]);
  }
  reportGaps([...nodes.silent, ...nodes.absent]);
  const domain = find();
  if (domain?.certificate !== "own") say(`${host} no longer has a certificate of your own`);
  else if (pem === null) say(`${host} is served with your certificate for ${wildcardOf(host)}`);
  else say(`${host} has your certificate until ${dayText(domain.expiresAt!)}`);
  const isUsed = nodes.domains.some((one) =>
    one.services.length > 0 && [one.host, wildcardOf(one.host)].includes(host)
  );
  if (pem !== null && !isUsed) say(`No service publishes ${host} yet. Add it to [cell.http] hosts`);
  return domain;
}

function renewCommand(): AnyCommand {
  return createSubcommand("renew", "order a certificate now", {
    description:
      "Order a certificate now, instead of at its renewal or at the next retry. The authority's limits still hold.",
    examples: [["cell domains renew shop.example.com", "waits for the result"]],
  })
    .argument("<host>", "as cell domains shows it", parseHost)
    .option("--json", "print { host, services, certificate, expiresAt, ... }")
    .action(async (host) => {
      await using nodes = await PublicNodes.connect();
      await nodes.first.agent.renewCertificate(host);
      if (!await nodes.untilOrdered([host], RENEW_MS_MAX)) {
        throw new CellError(
          "DEADLINE_EXCEEDED",
          `the order for ${host} is still under way. cell domains will show its result`,
        );
      }
      const domain = nodes.first.status.domains.find((one) => one.host === host);
      if (!domain?.expiresAt || domain.error !== null) {
        throw new CellError("FAILED_PRECONDITION", `renewing ${host}: ${domain?.error ?? "it is no longer published"}`);
      }
      if (asksForJson()) await printJson(domain);
      say(`${host} has a new certificate until ${dayText(domain.expiresAt)}`);
    });
}
