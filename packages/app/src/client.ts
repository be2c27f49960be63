/** `@khonsu/app/client`: what a page or a program needs to call an app that runs in a cluster. */

export type { Api, AppType, Method, Pageable, Query, Subscribable } from "./api.ts";
export { type ConnectAppOptions, type ConnectedApp, connectApp } from "./connect-app.ts";
export type { AppSocket } from "./connection/link.ts";
export type { TokenSource } from "./connection/tokens.ts";
export { AppError, CallError, type CallErrorCode, isAppError } from "./errors.ts";
export type { PagedRows, PageRange, PageSubscription } from "./watch/page-list.ts";
export type { QueryState } from "./watch/query-state.ts";
