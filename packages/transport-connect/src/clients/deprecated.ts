/** The part of `../deprecated.ts` that browsers load. */
import { type ClientTimeouts, DEFAULT_CLIENT_TIMEOUTS } from "./remote-cluster.ts";

/** @deprecated Use `ClientTimeouts`, where `answerMs` is `responseMs`. */
export interface RemoteTimeouts extends Omit<ClientTimeouts, "responseMs"> {
  readonly answerMs: number;
}

/** @deprecated Use `ClientTimeouts`. */
export type RemotePatience = RemoteTimeouts;

/** @deprecated Use `DEFAULT_CLIENT_TIMEOUTS`. */
export const DEFAULT_REMOTE_TIMEOUTS: RemoteTimeouts = Object.freeze({
  answerMs: DEFAULT_CLIENT_TIMEOUTS.responseMs,
  commitMs: DEFAULT_CLIENT_TIMEOUTS.commitMs,
  totalMs: DEFAULT_CLIENT_TIMEOUTS.totalMs,
});

/** @deprecated Use `DEFAULT_CLIENT_TIMEOUTS`. */
export const DEFAULT_REMOTE_PATIENCE: RemoteTimeouts = DEFAULT_REMOTE_TIMEOUTS;

export function fromPatience({ answerMs, ...others }: Partial<RemoteTimeouts> = {}): Partial<ClientTimeouts> {
  return answerMs === undefined ? others : { ...others, responseMs: answerMs };
}
