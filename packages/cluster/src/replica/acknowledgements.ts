/**
 * Collects acknowledgements of participants until they are proposed to the log of their home shard. No client
 * waits for them, so one log entry can batch many of them. If some are lost, the recovery of the home shard
 * queries the participants again (TX-17).
 */
import type { TransactionId } from "@khonsu/2pc";
import type { Runtime } from "@khonsu/core";
import type { Consensus } from "../ports/consensus.ts";
import { encodeChecked } from "../wire/command-codec.ts";

/** How long acknowledgements are collected, in milliseconds. It is short compared to the recovery timeout. */
const COLLECT_MS = 200;
/** The maximum number of acknowledgements in one entry. */
const ITEMS_MAX = 1000;

interface Acknowledgement {
  readonly id: TransactionId;
  readonly participants: readonly number[];
}

export class Acknowledgements {
  readonly #consensus: Consensus;
  readonly #runtime: Runtime;
  #items: Acknowledgement[] = [];

  constructor({ consensus, runtime }: { readonly consensus: Consensus; readonly runtime: Runtime }) {
    this.#consensus = consensus;
    this.#runtime = runtime;
  }

  note({ id, participants }: Acknowledgement): void {
    this.#items.push({ id, participants });
    if (this.#items.length === 1) this.#runtime.schedule(COLLECT_MS, () => this.#flush());
    else if (this.#items.length >= ITEMS_MAX) this.#flush();
  }

  #flush(): void {
    if (this.#items.length === 0) return;
    const items = this.#items;
    this.#items = [];
    this.#consensus.propose(encodeChecked({ kind: "acknowledgements", items })).catch(() => {});
  }
}
