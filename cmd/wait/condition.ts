/** A state of the cluster that `cell wait` waits for. */
export interface Condition {
  /** The state as a clause: "web is up". */
  readonly text: string;
  /** Returns why the state is not reached, or undefined if it is. Each check connects anew, since agents restart. */
  obstacle(): Promise<string | undefined>;
}
