/** A subscription between the side that runs it and the side that shows it, where values are JSON. */

export interface WatchRequest {
  readonly name: string;
  /** The arguments of each part as JSON; "" if there are none. */
  readonly parts: readonly string[];
}

export interface WatchListener {
  /** The reply of each part; "" if it has not changed. */
  onReplies(replies: readonly string[]): void;
  /** The subscription has ended with this error reply. */
  onEnd(reply: string): void;
  onConnectionChange(connected: boolean): void;
  /** A promise while the consumer is behind. The query does not run again until it resolves. */
  ready?(): Promise<void> | undefined;
}

/** Starts a subscription, and returns the function that stops it. The listener is never called at once. */
export type Watch = (request: WatchRequest, listener: WatchListener) => () => void;
