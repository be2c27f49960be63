/** Runs audits sequentially during the traffic. It uses all nodes in turn, even while one of them is down. */
import { setTimeout as sleep } from "node:timers/promises";
import type { CommitTimestamp } from "@khonsu/core";
import { areEqual, type Totals } from "../flights.ts";
import { audit } from "./inspect.ts";
import type { Traffic } from "./traffic.ts";

/** The pause between two audits. An audit reads everything, so more audits would load the cluster. */
const BETWEEN_MS = 500;

export interface AuditCounts {
  readonly audits: number;
  /** How many audits saw wrong totals. */
  readonly wrong: number;
  /** How many audits failed. */
  readonly failed: number;
}

export class Auditor implements AsyncDisposable {
  readonly #counts = { audits: 0, wrong: 0, failed: 0 };
  readonly #running: Promise<void>;
  #firstWrong: Totals | undefined = undefined;
  #isOver = false;

  /**
   * @param observed the commit that every audit must include. A snapshot may be slightly old, but not older
   * than the loaded flights.
   */
  constructor(traffic: Traffic, expected: Totals, observed: CommitTimestamp) {
    this.#running = this.#audit(traffic, expected, observed);
  }

  /** The totals of the first wrong audit. */
  get firstWrong(): Totals | undefined {
    return this.#firstWrong;
  }

  async stop(): Promise<AuditCounts> {
    this.#isOver = true;
    await this.#running;
    return this.#counts;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  async #audit(traffic: Traffic, expected: Totals, observed: CommitTimestamp): Promise<void> {
    for (let i = 0; !this.#isOver; i++) {
      try {
        const session = traffic.session(i);
        session.observe(observed);
        const totals = await audit(session);
        if (!areEqual(totals, expected)) {
          this.#counts.wrong++;
          this.#firstWrong ??= totals;
        }
        this.#counts.audits++;
      } catch {
        // A snapshot is never restarted, so a broken connection ends the audit.
        this.#counts.failed++;
      }
      await sleep(BETWEEN_MS);
    }
  }
}
