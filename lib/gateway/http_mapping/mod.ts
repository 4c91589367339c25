/**
 * How calls map to HTTP. `argument_body_shapes.ts` defines which JSON bodies represent a method's arguments, and
 * `error_response.ts` gives each error its status and body. The listeners and the OpenAPI document share both, so the
 * document describes what is served.
 */
export { bodyForms, exampleBody, takesStream } from "./argument_body_shapes.ts";
export { errorBody, errorResponse, HTTP_STATUS, HttpError, JSON_HEADERS, quoted, refusal } from "./error_response.ts";
export { causedBy, reasonFor } from "./failure_reason.ts";
export { REQUEST_ID_HEADER, requestIdOf, withRequestId } from "./request_id.ts";
export { RequestRecorder } from "./request_recorder.ts";
export { traceOf } from "./trace_header.ts";
