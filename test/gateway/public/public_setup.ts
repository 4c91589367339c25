/** The set-up of a public gateway that the stories share with the benchmark. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";

/** Free ports of loopback, and an authority that does not exist. */
export const PUBLIC_OPTIONS = [
  "--public",
  "--public-http=127.0.0.1:0",
  "--public-https=127.0.0.1:0",
  "--acme-url=https://127.0.0.1:1/dir",
];

/** The paths of two PEM files. */
export interface CertificateFiles {
  readonly chain: string;
  readonly key: string;
}

/** Writes a self-signed certificate into a folder. Needs openssl. */
export function makeCertificate(folder: string, host: string): CertificateFiles {
  const chain = join(folder, "chain.pem");
  const key = join(folder, "key.pem");
  const request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90".split(" ");
  const names = ["-subj", `/CN=${host}`, "-addext", `subjectAltName=DNS:${host}`];
  execFileSync("openssl", [...request, ...names, "-keyout", key, "-out", chain], { stdio: "pipe" });
  return { chain, key };
}

/** The port of a public listener, from the gateway's output. */
export function publicPortIn(log: string, scheme: "http" | "https"): number {
  return Number(new RegExp(`public_${scheme}: \\S+:(\\d+)`).exec(log)![1]);
}
