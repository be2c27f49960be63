/** A batch until all of its calls are answered or queued again, as the next batch sees it. */
import { clusterInternalsOf } from "@khonsu/core/tables";
import type { BatchAttempt, PredictedAttempt } from "./batch.ts";

export interface PreviousBatch extends PredictedAttempt {
  readonly ended: Promise<void>;
}

export class OpenBatch {
  /** Resolves once the calls have run, or the batch has ended. */
  readonly executed: Promise<void>;
  /** It never rejects. */
  readonly ended: Promise<void>;
  isEnded = false;
  #attempt: BatchAttempt | undefined = undefined;
  #resolveExecuted: () => void = () => {};

  constructor(run: (batch: OpenBatch) => Promise<void>) {
    this.executed = new Promise((resolve) => {
      this.#resolveExecuted = resolve;
    });
    this.ended = run(this).then(() => {
      this.isEnded = true;
      this.#attempt = undefined;
      this.#resolveExecuted();
    });
  }

  /** Called when an attempt is about to commit. */
  onExecuted(attempt: BatchAttempt): void {
    this.#attempt = attempt;
    this.#resolveExecuted();
  }

  get mayBePredicted(): boolean {
    return this.#attempt !== undefined && clusterInternalsOf(this.#attempt.tx) !== undefined;
  }

  predict(): PredictedAttempt | undefined {
    const attempt = this.#attempt;
    const prediction = attempt && clusterInternalsOf(attempt.tx)?.predictCommit();
    return prediction && { attempt: attempt!, prediction };
  }
}
