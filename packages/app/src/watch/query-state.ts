/** Turns the replies of a subscription into the states that its consumer sees. */
import { resultOf } from "../reply.ts";
import { expanded } from "./shared-start.ts";
import type { Watch, WatchHandle, WatchRequest } from "./watch.ts";

/** The state of a subscription. Check `status` to narrow the type of `data`. */
export type QueryState<R> = {
  /** False while no node can serve the query, in which case `data` may be stale. */
  readonly connected: boolean;
} & (
  | { readonly status: "loading"; readonly data: undefined; readonly error: undefined }
  | { readonly status: "ready"; readonly data: R; readonly error: undefined }
  /** `error` is an `AppError` or a `CallError`. The last result is gone, since access may be lost. */
  | { readonly status: "error"; readonly data: undefined; readonly error: Error }
);

const LOADING: QueryState<never> = {
  status: "loading",
  data: undefined,
  error: undefined,
  connected: true,
};

/** The data is the result of each part. A part keeps its identity while it does not change. */
export function watchParts(
  watch: Watch,
  request: WatchRequest,
  listener: (state: QueryState<readonly unknown[]>) => void,
): WatchHandle {
  let cause: unknown;
  let state: QueryState<readonly unknown[]> = LOADING;
  let parts: readonly Part[] = [];
  const report = (next: typeof state): void => {
    state = next;
    try {
      listener(state);
    } catch (error) {
      // The other subscriptions and the calls of this client must continue.
      void Promise.reject(error);
    }
  };
  const show = (next: readonly Part[]): void => {
    if (state.connected && next.length === parts.length && next.every((part, i) => part === parts[i])) return;
    parts = next;
    const error = parts.find((part) => part.error !== undefined)?.error;
    if (error !== undefined) report({ status: "error", data: undefined, error, connected: true });
    else report({ status: "ready", data: parts.map(({ result }) => result), error, connected: true });
  };
  const onConnectionChange = (connected: boolean): void => {
    if (connected !== state.connected) report({ ...state, connected });
  };
  return watch(request, {
    takesAbbreviations: true,
    onReplies(replies) {
      if (replies.every((reply) => reply === "")) onConnectionChange(true);
      else
        show(
          replies.map((reply, i) =>
            reply === "" ? parts[i]! : partOf(expanded(reply, parts[i]?.reply), parts[i], cause),
          ),
        );
    },
    onEnd: (reply) => show([partOf(reply, parts[0], cause)]),
    onConnectionChange,
    onFailure(error) {
      cause = error;
    },
  });
}

interface Part {
  readonly reply: string;
  readonly result?: unknown;
  readonly error?: Error;
}

/** A node sends all parts again after a reconnection. */
function partOf(reply: string, previous: Part | undefined, cause: unknown): Part {
  if (reply === previous?.reply) return previous;
  try {
    return { reply, result: resultOf(reply, cause) };
  } catch (error) {
    return { reply, error: error as Error };
  }
}
