/**
 * Describes a checkpoint: a saved copy of the state machine that replaces a prefix of the log. The checkpoint
 * data begins with the replica's preface, which is the session table (`sessions.ts`), followed by the
 * application's bytes.
 */

import type { Slot } from "../log/slot.ts";
import type { Configuration } from "../membership/configuration.ts";

export interface Checkpoint {
  /** The checkpoint includes the effect of every slot up to this one. */
  readonly slot: Slot;
  /** The chain checksum of the log at `slot`. */
  readonly chain: number;
  /** The configuration that governs the slots after `slot`. */
  readonly configuration: Configuration;
  /** The size of the checkpoint data in bytes, preface included. */
  readonly size: number;
  /** CRC-32C of the checkpoint data. */
  readonly checksum: number;
  /** The size of the preface in bytes. */
  readonly prefaceSize: number;
}
