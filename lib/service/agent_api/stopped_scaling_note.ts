/** The note in the `ScalingReport` of a stopped service. */
export const STOPPED_NOTE = "it is stopped";
