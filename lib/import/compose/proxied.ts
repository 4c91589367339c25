/** A label or variable that makes its service a site, with the facts that it states. */
export interface SiteSign {
  readonly at: string;
  readonly port?: number | undefined;
  readonly hosts?: readonly string[];
  /** The path prefixes to which a route is limited. */
  readonly paths?: readonly string[];
}

/** A step that the proxy took before it passed a request on. Cell takes none of them. */
export interface ProxyStep {
  readonly at: string;
  /** Such as `the middleware admin`. */
  readonly name: string;
  /** `other` neither keeps visitors out nor changes where a request goes. */
  readonly kind: "password" | "addresses" | "login" | "unknown" | "path" | "https" | "other";
  /** The addresses that a list admits, if its label is a plain list. */
  readonly ranges?: readonly string[];
}

/** The result of reading the labels of one proxy. */
export interface Proxied {
  readonly signs: SiteSign[];
  readonly steps: ProxyStep[];
}
