/** `@khonsu/app/internal`: what the node and its commands use. It may change in any release. */

export { isFunctionName } from "./api.ts";
export { Fields, isLargerThan, MESSAGE_LENGTH_MAX, SOCKET_PATH } from "./connection/protocol.ts";
export { isApp } from "./definition.ts";
export { IN_DOUBT, isInDoubt, isOutage, UNAVAILABLE } from "./execution/call.ts";
export { type ForwardedCall, Forwarder, type ForwardingOptions, serveForwarded } from "./forwarding.ts";
export { errorCodeOf, errorReply, refusal } from "./reply.ts";
export { CALL_ID_HEADER, Resender } from "./resend.ts";
