import type { ServedCertificate } from "../port/mod.ts";

/** The certificates and challenges of this node. */
export class CertificateFeed {
  certificates: readonly ServedCertificate[] = [];
  /** Called with each new list. */
  onChange: (certificates: readonly ServedCertificate[]) => Promise<void> = () => Promise.resolve();

  /** Whether a host is served over plain HTTP: no authority certifies it, and it has no certificate of the user's. */
  isPlain(host: string): boolean {
    return /\.(?:localhost|local|home\.arpa|internal)$|^[\d.]+$|^[^.]+$/.test(host);
  }

  /** The answer to an HTTP-01 challenge; undefined if no order has this token. */
  challengeAnswer(_token: string): Promise<string | undefined> {
    return Promise.resolve(undefined);
  }
}
