/** `@khonsu/app/internal`: what the node and its commands use. It may change in any release. */

export { isFunctionName } from "./api.ts";
export { CALL_ID_HEADER, overHttp } from "./connection/http-connection.ts";
export {
  Fields,
  HELLO,
  HELLO_3,
  HELLO_RESPONSE,
  isLargerThan,
  MESSAGE_LENGTH_MAX,
  OTHER_USER,
  PART_SEPARATOR,
  SOCKET_PATH,
} from "./connection/protocol.ts";
export { Resender } from "./connection/resend.ts";
export { isApp } from "./definition.ts";
export { isInDoubt, isOutage, UNAVAILABLE } from "./execution/call.ts";
export type { AppCode, Supervisor } from "./execution/supervisor.ts";
export { type ForwardedCall, Forwarder, type ForwardingOptions, serveForwarded } from "./forwarding.ts";
export { frozenUser } from "./frozen-user.ts";
export {
  cancelJobs,
  findJobs,
  type JobChanges,
  type JobFilter,
  jobSettingsOf,
  type Outages,
  pauseJobs,
  resumeJobs,
  retryJobs,
} from "./jobs/job-admin.ts";
export { ALL_FUNCTIONS, type JobSettings, pauseOf, readMarker } from "./jobs/job-settings.ts";
export type { JobSteps } from "./jobs/job-steps.ts";
export { type JobSummary, summarizeJobs } from "./jobs/job-summary.ts";
export { listJobTables, routeOfJobTable } from "./jobs/job-table.ts";
export { type FollowLedKeys, ShardJobs } from "./jobs/shard-jobs.ts";
export { type AppObserver, type Hold, ON_APP } from "./lifetime.ts";
export { ClientSubscriptions } from "./live/client-subscriptions.ts";
export type { QuerySource } from "./live/query-source.ts";
export type { Attempt, AttemptListener, Connection } from "./open-call.ts";
export { ClientOrder } from "./order/client-order.ts";
export type { Position } from "./order/position.ts";
export { errorCodeOf, errorReply, mayBeResent, OUT_OF_ORDER, refusal } from "./reply.ts";
export { describeRoute, routeFor } from "./route.ts";
export { deployApp } from "./running-app.ts";
export type { WatchListener, WatchRequest } from "./watch/watch.ts";
