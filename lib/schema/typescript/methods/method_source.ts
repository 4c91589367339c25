import type ts from "typescript";
import type { Place } from "../place.ts";

/** Where the runtime finds a method's function. */
export interface MethodOrigin {
  /** The name under which the module exports the function, or the class. */
  export: string;
  /** The name of the function in an instance of the default-exported class. */
  member?: string;
}

/** An exported function or class member that becomes a service method. */
export interface MethodSource {
  name: string;
  origin: MethodOrigin;
  type: ts.Type;
  /** The declaration that carries the documentation. */
  declaration: ts.Node | undefined;
  place: Place;
}
