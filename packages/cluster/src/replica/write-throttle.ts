/**
 * Backpressure for key migrations: keeps clients from writing keys faster than they are copied. Otherwise
 * each pass would be longer than the previous one, and the migration would never end. Commits of other keys
 * do not wait, and no small commit waits for a stalled copier.
 *
 * Large writes have their own account, so that small ones do not wait for them. It outlasts a stall, because
 * indexing their rows causes one. An upload waits with its pieces, when it holds no locks in other shards.
 * Pieces name no keys, so all uploads to the shard wait.
 */
import type { Runtime } from "@khonsu/core";

/** Clients may write this fraction of the bytes that are copied. */
const WRITTEN_SHARE = 2 / 3;
/** This many bytes may be written beyond that. A write of more bytes is large. */
const BURST_BYTES = 2 ** 20;
/** The copier counts as stalled after this time without a piece, in milliseconds. */
const STALLED_MS = 200;
/** The approximate maximum wait of a commit, in milliseconds. It is far below the client's timeout. */
const WAIT_MAX_MS = 1000;
/** The maximum wait of a piece of an upload, in milliseconds. Its client waits for ten seconds. */
const UPLOAD_WAIT_MS = 4000;

interface Waiting {
  readonly bytes: number;
  readonly since: number;
  readonly resolve: () => void;
}

/** @internal */
export class WriteThrottle {
  readonly #runtime: Runtime;
  /** Undefined while the throttle is off. */
  #isMoving: ((key: string) => boolean) | undefined;
  #isStalled = false;
  #allowance = BURST_BYTES;
  readonly #waiting: Waiting[] = [];
  /** The bytes of large writes beyond the share. */
  #excess = 0;
  readonly #waitingLarge = new Set<() => void>();
  #cancelStall = () => {};

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  /** Whether clients have written more than their share, so that the copier should not pause. */
  get isCopierLagging(): boolean {
    return this.#allowance < BURST_BYTES || this.#excess > 0;
  }

  /** Records a piece that has arrived. The throttle is on until `release`. */
  copied(bytes: number, isMoving: (key: string) => boolean): void {
    this.#isMoving = isMoving;
    this.#isStalled = false;
    this.#cancelStall();
    this.#cancelStall = this.#runtime.schedule(STALLED_MS, () => this.#admitSmall());
    this.#allowance += WRITTEN_SHARE * bytes;
    const overdue = this.#runtime.now() - WAIT_MAX_MS;
    const waiting = this.#waiting;
    while (waiting.length > 0 && (this.#allowance > 0 || waiting[0]!.since <= overdue)) {
      const next = waiting.shift()!;
      this.#allowance -= next.bytes;
      next.resolve();
    }
    if (this.#allowance <= BURST_BYTES) return;
    this.#reduceExcess(this.#allowance - BURST_BYTES);
    this.#allowance = BURST_BYTES;
  }

  /** @returns undefined if a commit of this many bytes may be proposed immediately */
  admit(
    writes: readonly { readonly key: string }[],
    bytes: number,
    uploadedBytes = 0,
  ): Promise<void> | undefined {
    const isMoving = this.#isMoving;
    if (isMoving === undefined || !writes.some(({ key }) => isMoving(key))) return undefined;
    if (bytes + uploadedBytes > BURST_BYTES) {
      const admitted = uploadedBytes === 0 ? this.#waitWhileInExcess(WAIT_MAX_MS) : undefined;
      const count = () => {
        if (this.#isMoving !== undefined) this.#excess += bytes + uploadedBytes;
      };
      if (admitted === undefined) count();
      return admitted?.then(count);
    }
    if (this.#isStalled) return undefined;
    if (this.#allowance > 0) {
      this.#allowance -= bytes;
      return undefined;
    }
    return new Promise((resolve) => this.#waiting.push({ bytes, since: this.#runtime.now(), resolve }));
  }

  /** @returns undefined if a piece of an upload may be proposed immediately */
  admitUpload(): Promise<void> | undefined {
    return this.#waitWhileInExcess(UPLOAD_WAIT_MS);
  }

  release(): void {
    this.#cancelStall();
    this.#isMoving = undefined;
    this.#admitSmall();
    this.#reduceExcess(this.#excess);
  }

  #waitWhileInExcess(limitMs: number): Promise<void> | undefined {
    if (this.#excess === 0) return undefined;
    return new Promise((resolve) => {
      const admit = () => {
        cancel();
        this.#waitingLarge.delete(admit);
        resolve();
      };
      const cancel = this.#runtime.schedule(limitMs, admit);
      this.#waitingLarge.add(admit);
    });
  }

  #admitSmall(): void {
    this.#isStalled = true;
    this.#allowance = BURST_BYTES;
    for (const { resolve } of this.#waiting.splice(0)) resolve();
  }

  #reduceExcess(bytes: number): void {
    this.#excess = Math.max(0, this.#excess - bytes);
    if (this.#excess === 0) for (const admit of this.#waitingLarge) admit();
  }
}
