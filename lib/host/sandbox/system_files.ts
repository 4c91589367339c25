import { existsSync, readdirSync } from "node:fs";
import { orElse } from "../../base/mod.ts";
import { RESOLVER_FILES } from "./dns_resolver_files.ts";

/** Programs and their libraries, on distributions with glibc and with musl. */
export const SYSTEM_PROGRAMS: readonly string[] = ["/usr", "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/nix/store"];
/** The files in /etc that libraries and interpreters read. Secrets such as `ssl/private` and `npmrc` are left out. */
const SETTINGS = [
  ["ld.so.cache", "ld-musl-x86_64.path", "ld-musl-aarch64.path", "alternatives", "localtime", "passwd", "group"],
  ["nsswitch.conf", "protocols", "services", "timezone", "os-release", "mime.types", "locale.alias", "terminfo"],
  ["ssl/certs", "ssl/cert.pem", "ssl/openssl.cnf", "pki/tls/certs", "pki/tls/cert.pem", "pki/ca-trust"],
  ["ca-certificates", "pki/tls/openssl.cnf", "pki/java", "crypto-policies"],
  ["ssh/ssh_config", "ssh/ssh_config.d", "ssh/ssh_known_hosts"],
  ["fonts", "papersize", "chromium.d", "libreoffice", "ImageMagick-6", "ImageMagick-7", "R", "php.ini", "php.d"],
].flat().map((name) => `/etc/${name}`);
/** The files of the system's packages outside /usr, and the description of the processors that thread pools read. */
const OTHERS = ["/var/cache/fontconfig", "/var/lib/gems", "/var/lib/ghostscript", "/sys/devices/system/cpu"];

/** The system's files that programs need, as far as this machine has them. */
export function systemFiles(): string[] {
  const inEtc = readdirSync("/etc").map((name) => `/etc/${name}`);
  return [...SYSTEM_PROGRAMS, ...SETTINGS, ...OTHERS, ...RESOLVER_FILES, ...javaSettings(inEtc), ...phpSettings(inEtc)]
    .filter(existsSync);
}

/** Returns the folders in /etc that Java links to, except any with passwords for remote management. */
function javaSettings(inEtc: readonly string[]): string[] {
  return inEtc.filter((path) => /^\/etc\/java(?:-|$)/.test(path))
    .filter((folder) => !existsSync(`${folder}/management/jmxremote.password`));
}

/** Returns the settings that load PHP's extensions. The pools of FPM beside them hold the secrets of other sites. */
function phpSettings(inEtc: readonly string[]): string[] {
  const ofDebian = orElse(() => readdirSync("/etc/php"), []).map((version) => `/etc/php/${version}`);
  return [...ofDebian, ...inEtc.filter((path) => /^\/etc\/php\d*$/.test(path))]
    .flatMap((folder) => ["cli", "mods-available", "php.ini", "conf.d"].map((name) => `${folder}/${name}`));
}
