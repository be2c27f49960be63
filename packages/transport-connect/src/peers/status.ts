/** The state of a node's links, as plain data for status pages and metrics. */
import type { TransportError, TransportErrorCode } from "../errors.ts";

/**
 * The state of a link:
 *
 * - `up`: the link can be used.
 * - `connecting`: the first attempt, or the first after a link broke, is in progress.
 * - `waiting`: the other node is expected to dial.
 * - `down`: the last attempt failed, and the next one follows after a delay.
 * - `unknown`: this node has no address, so only the other node can dial.
 */
export type LinkState = "up" | "connecting" | "waiting" | "down" | "unknown";

export interface Traffic {
  readonly frames: number;
  readonly batches: number;
  readonly bytes: number;
}

/** Messages and requests that were not sent, by reason. */
export interface Dropped {
  /** There was no link. */
  unreachable: number;
  /** The queue was full. */
  full: number;
  /** They were larger than the limit. */
  tooLarge: number;
}

export interface PeerStatus {
  readonly node: number;
  /** `host:port`, if known. */
  readonly address: string | undefined;
  readonly state: LinkState;
  /** The established link. */
  readonly link:
    | {
        readonly incarnation: number;
        readonly protocol: number;
        /** Which of the two nodes dialled. */
        readonly dialledBy: number;
        /** The latest round-trip time, in milliseconds; undefined before the first pong. */
        readonly roundTripMs: number | undefined;
        readonly asked: number;
        readonly serving: number;
        /** Whether the other node has proved that it knows the cluster secret. */
        readonly knowsSecret: boolean;
      }
    | undefined;
  /** The size of the queued frames. */
  readonly queuedBytes: number;
  readonly sent: Traffic;
  readonly received: Traffic;
  readonly dropped: Readonly<Dropped>;
  /** How many links have come up since the start. */
  readonly links: number;
  /** The last reason for having no link. */
  readonly lastError: { readonly code: TransportErrorCode; readonly message: string } | undefined;
}

export type PeerEvent =
  | {
      readonly kind: "up";
      readonly node: number;
      readonly dialledBy: number;
      readonly protocol: number;
      readonly knowsSecret: boolean;
    }
  /** A link ended, or an attempt failed. */
  | {
      readonly kind: "down";
      readonly node: number;
      readonly code: TransportErrorCode;
      readonly message: string;
    }
  /** This node has rejected another one. */
  | {
      readonly kind: "refused";
      readonly remote: string;
      readonly code: TransportErrorCode;
      readonly message: string;
    }
  /**
   * Another node has seen a later start of this one, or is linked with another process that has its number.
   * This node's disk is a copy. The node must stop, so that it does not vote while missing the state that the
   * copy lacks.
   */
  | { readonly kind: "disowned"; readonly node: number; readonly error: TransportError }
  /** `onMessage` threw an error. This is a bug in the node, and the link continues. */
  | { readonly kind: "handler-failed"; readonly node: number; readonly error: unknown };

/** Counts the traffic. */
export class TrafficCounter implements Traffic {
  frames = 0;
  batches = 0;
  bytes = 0;

  count(frames: number, bytes: number): void {
    this.frames += frames;
    this.batches++;
    this.bytes += bytes;
  }

  view(): Traffic {
    return { frames: this.frames, batches: this.batches, bytes: this.bytes };
  }
}
