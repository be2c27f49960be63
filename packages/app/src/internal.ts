/** `@khonsu/app/internal`: what the node and its commands use. It may change in any release. */

export { isFunctionName } from "./api.ts";
export {
  Fields,
  isLargerThan,
  MESSAGE_LENGTH_MAX,
  OTHER_USER,
  PART_SEPARATOR,
  SOCKET_PATH,
} from "./connection/protocol.ts";
export { isApp } from "./definition.ts";
export { IN_DOUBT, isInDoubt, isOutage, UNAVAILABLE } from "./execution/call.ts";
export { type ForwardedCall, Forwarder, type ForwardingOptions, serveForwarded } from "./forwarding.ts";
export { frozenUser } from "./frozen-user.ts";
export { type AppObserver, type Hold, ON_APP } from "./lifetime.ts";
export type { QuerySource } from "./live/query-source.ts";
export { Subscription } from "./live/subscription.ts";
export { Subscriptions } from "./live/subscriptions.ts";
export type { WatchRequest } from "./live/watch.ts";
export { errorCodeOf, errorReply, refusal } from "./reply.ts";
export { CALL_ID_HEADER, Resender } from "./resend.ts";
export { deployApp } from "./running-app.ts";
