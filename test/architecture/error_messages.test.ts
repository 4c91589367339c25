/**
 * No decision reads the message of one of Cell's errors: it asks for the error's reason (`lib/base/error_reason.ts`).
 * The rule reads the sources as text, so it finds only the usual forms of the mistake.
 */
import { expect, test } from "bun:test";
import { read, SOURCES } from "./import_graph.ts";

const SEARCH =
  /\b(?:message|String\((?:error|thrown)\))[?!]?\.(?:includes|startsWith|endsWith|match|matchAll|search)\(|\.(?:test|exec)\([\w.?!()]*\bmessage\b|(?<!typeof [\w.]*)\bmessage [!=]== ["`][^"`]/g;

/** The files that may search a message, and how often. */
const ALLOWED: Readonly<Record<string, number>> = {
  // The words of the runtime, the compiler or a certificate authority.
  "lib/gateway/certificates/failure_text.ts": 3,
  "lib/net/quic/listen_quic.ts": 1,
  "lib/net/tls/inbound_handshake.ts": 1,
  "lib/net/tls/tls_errors.ts": 1,
  "lib/project/check/check_files.ts": 1,
  "lib/project/check/checker_options.ts": 2,
  "lib/project/check/explain_missing_service.ts": 1,
  "lib/project/check/type_check.ts": 1,
  "lib/doctor/runtime_check.ts": 1,
  "lib/package/bundler/bundle_errors.ts": 1,
  "lib/package/bundler/run_bundler.ts": 2,
  "lib/package/unbundled/pack_tree.ts": 2,
  "lib/service/loader/import_error.ts": 2,
  // The words of another `cell`, which come without a reason.
  "cmd/remote/session.ts": 1,
  "lib/service/agent_client/older_agents.ts": 1,
  // The quotes in an application's own error.
  "lib/base/quoted_details.ts": 1,
  // Only the layout of a text depends on it, mostly so that it says nothing twice.
  "cmd/call/invocation.ts": 1,
  "cmd/cli/parse_command.ts": 1,
  "lib/backup/home/backup_error.ts": 1,
  "lib/doctor/agent_check.ts": 1,
  "lib/deploy/app/restore_steps.ts": 1,
  "lib/host/logs/log_file.ts": 1,
  "lib/registry/verify_release.ts": 1,
  "lib/rpc/routing/errors/service_not_found.ts": 1,
  "lib/schema/document/check_schema.ts": 1,
  "lib/service/server/log_line.ts": 2,
};

test("the rule finds what it forbids", () => {
  const code = 'error.message.includes("a"); A.test(toCellError(error).message); message === "b"';
  expect(code.match(SEARCH)).toHaveLength(3);
  expect('typeof message === "string"; message === ""'.match(SEARCH)).toBeNull();
});

test("only the listed files search the message of an error", () => {
  const found = SOURCES.map((path) => [path, read(path).match(SEARCH)?.length ?? 0] as const);
  expect(found.filter(([path, count]) => count > (ALLOWED[path] ?? 0))).toEqual([]);
});
