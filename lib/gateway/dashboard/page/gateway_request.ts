/** The dependencies that the page gives to a panel. */
export interface PanelHost {
  /** Makes a request with the page's token. Throws an error with the message of a refusal. */
  request(url: string, init?: RequestInit): Promise<Response>;
  draw(): void;
}

/** An error as the gateway writes it. */
export class GatewayError extends Error {
  readonly code: string;
  readonly data: unknown;

  constructor({ code, message, data }: { code: string; message: string; data?: unknown }) {
    super(message);
    this.code = code;
    this.data = data;
  }
}

/** See `PanelHost.request`. */
export async function requestWith(token: string | undefined, url: string, init: RequestInit = {}): Promise<Response> {
  const headers = new Headers(init.headers);
  if (token !== undefined) headers.set("Authorization", `Bearer ${token}`);
  const response = await fetch(url, { ...init, headers }).catch((cause: unknown) => {
    throw new Error("The gateway does not answer.", { cause });
  });
  if (response.ok) return response;
  // A proxy's own answers are no JSON.
  const body = await response.json().catch(() => ({}));
  throw new GatewayError({ code: `HTTP ${response.status}`, message: response.statusText, ...body });
}
