// Checks the staleness reported to readers without a majority (TX-35): their reads include every append that
// was acknowledged at least that long ago. The times are those of the simulation, not of the nodes.

import type { Operation, Value } from "../../history/index.ts";
import { ensure } from "../failure.ts";

interface Dated {
  readonly operation: Operation;
  readonly atUs: number;
}

export class Ages {
  readonly #acknowledged: Dated[] = [];
  /** The reads, each with the time up to which it is complete. */
  readonly #reads: Dated[] = [];

  /**
   * @param beganUs when the operation began; it has ended at `nowUs`
   * @param ageMs the staleness reported to the operation; undefined if there was none
   */
  note(operation: Operation, beganUs: number, nowUs: number, ageMs: number | undefined): void {
    if (operation.outcome !== "ok") return;
    if (ageMs === undefined) this.#acknowledged.push({ operation, atUs: nowUs });
    else this.#reads.push({ operation, atUs: beganUs - ageMs * 1000 });
  }

  check(): void {
    for (const { operation, atUs } of this.#reads) {
      const before = this.#acknowledged.filter((write) => write.atUs < atUs);
      for (const op of operation.ops) {
        if (op[0] !== "r") continue;
        const shown = new Set<Value>(Array.isArray(op[2]) ? (op[2] as readonly Value[]) : []);
        const missed = before
          .flatMap((write) => write.operation.ops)
          .find(([kind, key, value]) => kind === "append" && key === op[1] && !shown.has(value as Value));
        ensure(
          missed === undefined,
          "age",
          () =>
            `client ${operation.process} misses ${missed?.[2]} in ${JSON.stringify(op)}, although its data was reported as complete up to ${atUs / 1000} ms`,
        );
      }
    }
  }
}
