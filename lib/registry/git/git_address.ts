import { homedir } from "node:os";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { CellError, toCellError } from "../../base/mod.ts";

/**
 * The address of a repository. `text` does not depend on the working folder, and has no password. `url` has no user
 * either.
 */
export type GitAddress =
  | { readonly kind: "http"; readonly text: string; readonly url: string; readonly user: string }
  | { readonly kind: "ssh"; readonly text: string; readonly host: string; readonly port: string; readonly path: string }
  | { readonly kind: "path"; readonly text: string; readonly path: string };

const ADDRESS_LENGTH_MAX = 1024;
/** `[USER@]HOST:PATH`, as scp writes it. */
const SCP_FORM = /^((?:[^@/:]+@)?(?:\[[^\]]+\]|[^@/:]+)):(.+)$/;
/** Matches `HOST/PATH` or `HOST:PORT/PATH`. The host must have a dot, but `old.git/mirror` is treated as a folder. */
const WEB_FORM = /^(?:[a-z0-9][a-z0-9-]*\.)+(?!git\/)[a-z0-9-]+(?::\d+)?\/./i;
/** `USER@REST`. The user may be a mail address. */
const WITH_USER = /^([^/:]+)@(.+)$/;
/** Matches `USER:PASSWORD@HOST/PATH`, which would otherwise be mistaken for the scp form. */
const WITH_PASSWORD = /^[^@/:]+:[^@/]+@[^@/]+\//;
/**
 * Matches a GitHub, GitLab or Gitea token given as the user name. It is dropped, because addresses are stored and
 * displayed.
 */
const TOKEN = /^(?:gh[a-z]_|github_pat_|gl[a-z]+-[\w.-]{20}|[0-9a-z]{40,}$)/i;
/**
 * Matches a user name that looks like another host's token: long, and either hexadecimal or a mix of digits and both
 * letter cases. A mix below 64 characters counts as a real name if it has `.` or `-at-`, or digits only at its end.
 */
const RANDOM = /^(?:[^@]{64,}|[0-9a-f]{20,}|(?!.*-at-)(?=.*\d\D)(?=.*[a-z])(?=.*[A-Z])[^@.]{20,})$/;
/**
 * Matches `[USER@]HOST`. Neither part may begin with a dash, which ssh would read as an option. The user may be an
 * email address.
 */
const SSH_HOST = /^(?:\w[\w.+@-]*@)?[\w:][\w.:-]*$/;

/**
 * Reads the address of a repository: a URL (`https`, `http`, `ssh`, `file`), `[USER@]HOST/PATH` for HTTPS, `USER@HOST:PATH`
 * for ssh, or a path, which starts from `folder`. Throws INVALID_ARGUMENT.
 */
export function parseGitAddress(given: string, folder: string = process.cwd()): GitAddress {
  const text = given.trim();
  if (text === "" || text.length > ADDRESS_LENGTH_MAX || /\p{Cc}/u.test(text)) {
    throw wrong(text, `expected 1 to ${ADDRESS_LENGTH_MAX} characters on one line`);
  }
  if (/^[a-z][a-z0-9+]*:\/\//i.test(text)) return fromUrl(text);
  if (WEB_FORM.test(text)) return { ...fromUrl(`https://${text}`), text: text.replace(/\/+$/, "") };
  if (WITH_PASSWORD.test(text) || isWebFormWithUser(text)) return fromUrl(`https://${text}`);
  const [, host, path] = SCP_FORM.exec(text) ?? [];
  if (host !== undefined && path !== undefined) return overSsh(text, host, "", path);
  return atPath(resolve(folder, text.replace(/^~(?=\/)/, homedir)));
}

/**
 * Whether an address is `USER@HOST/PATH` for HTTPS. `git@example.org:2024/cells.git` is the scp form, so a port is
 * recognized only after a token.
 */
function isWebFormWithUser(text: string): boolean {
  const [, user = "", rest = ""] = WITH_USER.exec(text) ?? [];
  return WEB_FORM.test(rest) && (!/^[^/]*:/.test(rest) || TOKEN.test(user));
}

function fromUrl(text: string): GitAddress {
  const url = URL.parse(text);
  if (url === null) throw wrong(text, "it is not a URL");
  const isWeb = url.protocol === "https:" || url.protocol === "http:";
  if (url.password !== "") {
    throw wrong(text, "it holds a password, and addresses are stored and shown. Set CELL_GIT_TOKEN instead");
  }
  if (url.search !== "" || url.hash !== "") throw wrong(text, "expected no ? and no # in it");
  try {
    if (isWeb) return overHttp(text, url);
    if (url.protocol === "file:") return atPath(resolve(fileURLToPath(url)));
    if (/^(?:git\+)?ssh:$/.test(url.protocol)) {
      const host = url.username === "" ? url.hostname : `${decodeURIComponent(url.username)}@${url.hostname}`;
      return overSsh(text, host, url.port, decodeURIComponent(url.pathname).replace(/^\/~/, "~"));
    }
  } catch (error) {
    throw error instanceof CellError ? error : wrong(text, toCellError(error).message);
  }
  throw wrong(text, `expected https, http, ssh or file, found ${url.protocol.slice(0, -1)}`);
}

function overHttp(text: string, { origin, pathname, username }: URL): GitAddress {
  const url = `${origin}${pathname}`.replace(/\/+$/, "");
  const named = decodeURIComponent(username);
  const user = TOKEN.test(named) || RANDOM.test(named) ? "" : named;
  if (/[:\p{Cc}]/u.test(user)) throw wrong(text, "expected no colon and no control character in the user");
  return { kind: "http", text: user === "" ? url : url.replace("//", `//${encodeURIComponent(user)}@`), url, user };
}

function overSsh(text: string, bracketed: string, port: string, path: string): GitAddress {
  const host = bracketed.replace(/[[\]]/g, "");
  if (!SSH_HOST.test(host)) throw wrong(text, "expected a host such as git@example.org");
  if (path === "" || path.startsWith("-") || /\p{Cc}/u.test(path)) throw wrong(text, "expected a path after the host");
  return { kind: "ssh", text, host, port, path };
}

function atPath(path: string): GitAddress {
  return { kind: "path", text: path, path };
}

function wrong(text: string, why: string): CellError {
  const shown = text.replace(/\/\/.*@/, "//...@").slice(0, 200);
  return new CellError("INVALID_ARGUMENT", `reading the git address ${JSON.stringify(shown)}: ${why}`);
}
