import { CellError } from "../base/mod.ts";
import { type Grant, OPEN_GRANT } from "./grant.ts";

/** Decides which requests an HTTP listener answers. */
export class Gate {
  constructor(private readonly needsToken: boolean) {}

  /** The rights of a request. Throws UNAUTHENTICATED, PERMISSION_DENIED or RESOURCE_EXHAUSTED; see `errorResponse`. */
  admit(_request: Request): Grant {
    if (this.needsToken) throw new CellError("UNAUTHENTICATED", "this address needs a token");
    return OPEN_GRANT;
  }
}
