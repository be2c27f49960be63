/** A subscription between the side that runs it and the side that shows it, where values are JSON. */

export interface WatchRequest {
  readonly name: string;
  /** The arguments of each part as JSON; "" if there are none. */
  readonly parts: readonly string[];
}

export interface WatchListener {
  /** Whether replies may be abbreviated, as `shared-start.ts` describes. */
  readonly takesAbbreviations?: boolean;
  /** The reply of each part; "" if it equals the last reply at the same position. */
  onReplies(replies: readonly string[]): void;
  /**
   * Called with the length of each result, which the subscription keeps until the next one.
   * @returns an error reply with which the subscription ends instead
   */
  admitResult?(length: number): string | undefined;
  /** The subscription has ended with this error reply. */
  onEnd(reply: string): void;
  onConnectionChange(connected: boolean): void;
  /** The error behind the next `KHONSU_FUNCTION_FAILED`. Only a listener in the same process gets it. */
  onFailure?(error: unknown): void;
}

export interface WatchHandle {
  stop(): void;
  /** Replaces the parts by more parts. Replies for the former ones may still arrive. */
  extend(parts: readonly string[]): void;
}

/** Starts a subscription. The listener is never called at once. */
export type Watch = (request: WatchRequest, listener: WatchListener) => WatchHandle;
